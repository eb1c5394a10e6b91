apiVersion: v2
name: etcd
version: 0.1.0
