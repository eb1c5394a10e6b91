apiVersion: v2
name: redis
version: 0.1.0
