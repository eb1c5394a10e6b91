"""Plans and runs `evenkeel prove`, which injects faults into a running application to find its weaknesses.

Read `plan_run` first, because it has the main loop. Then read `model` and `trial`, which define the data.

Terms:

- A *subject* is one thing to test, such as "a rollout of `web`" or "`web` while `db` does not respond".
- A *target* is something that a fault hits: a service, the calls from one service to another, a node or a zone.
  A *shared* fault has several targets, which saves time.
- A *block* is one fault of the catalogue from its preflight checks to its rollback. Some planned faults need several.
- A *silence* is the fault that drops a service's calls to one dependency, so that they get no response.
- A *client* sends requests throughout the run. It is a probe, a request of a locustfile, or a *journey*, which is a
  Python function of the user. A journey's *work* is what the application has accepted from it, such as orders. Work is
  *lost* if the journey's check of it never passes.
- A *real* request shows that a service does its job. A health check only shows that the service is reachable.
- A *trial* is the record of one fault. A *sighting* is a possible weakness that one trial has shown. The *rivals* of a
  sighting are the other targets of a shared fault that may have caused it.

A run has five phases, and repeats the last four for every fault:

1. Learn. `estimation` and `survey` describe the services. `traffic` starts the clients, and learns where each journey
   enters the application. `dependency_observation` sees which services call which.
2. Plan. `scenarios` describes each kind of fault as data. `planner` lets subjects share a fault as long as each result
   has only one possible cause. `next_step` chooses what to do next.
3. Run. `execution` waits until the clients succeed, takes the scenario's steps, and watches the recovery. `repair`
   restarts the services that stay broken, and notes which restart has helped. The result is a `trial`.
4. Judge. Neither this phase nor the next reads the cluster, so a saved `fault_history` can be judged again. `diagnosis`
   splits the trial into a `scene` for each disturbed service, and checks five `invariants` in each scene: availability,
   isolation, recovery, integrity and bounded waiting. `causes` may give a violation a more exact name, and `evidence`
   adds its timeline. `advice` reports design choices that harm nothing beyond the fault.
5. Confirm. `findings` collects the results. `confirmation` counts a sighting as a weakness once it has been seen again,
   usually when its fault is repeated with only one target. Damage that no restart cures counts at once. No service is
   blamed if the `control_group` shows that the cluster was overloaded. `coverage` decides whether a fault without a
   sighting has tested anything. `reproducers` writes a pytest file for each weakness.
"""
