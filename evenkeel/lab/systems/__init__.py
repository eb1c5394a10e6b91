"""The optional systems, such as Redis, Kafka and Istio, that `evenkeel lab add` deploys to a running lab.

Together they form the reference architecture. Each system is a module that defines `SYSTEM`, usually with a YAML
manifest beside it. `catalogue` discovers these modules. `deploy.add` imports a system's images, creates its volumes,
applies its objects and waits until it is ready.

Read `system.py` first, and then `redis.py` as an example.
"""
