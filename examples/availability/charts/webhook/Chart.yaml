apiVersion: v2
name: webhook
version: 0.1.0
