"""Plans and runs `evenkeel prove`, which finds the weaknesses of a running application. Read `plan_run` first.

1. Learn. `estimation` and `survey` describe the services. `traffic` starts the clients, which run until the end, and
   learns where each journey enters the application. `dependency_observation` sees which services call which.
2. Plan. Each service or call is a *subject* of several `scenarios`, which are data. `planner` lets subjects share a
   fault as long as each result has one possible cause, and plans again after every fault. `next_step` chooses.
3. Run. `execution` waits for steady clients, interprets the scenario's steps, and watches the recovery. `repair`
   restarts what stays broken, and notes which restart has helped. All of that is recorded as a `trial`.
4. Judge. From here on nothing reads the cluster, so a saved `fault_history` can be judged again. `diagnosis` splits the
   trial into a `scene` for each disturbed service. Five `invariants` decide what is a violation: availability,
   isolation, recovery, integrity and bounded waiting. `causes` may give a violation a more exact name, and `evidence`
   adds its timeline. Design choices that harm nothing beyond the fault are `advice`.
5. Confirm. `findings` collects the results. `confirmation` counts a violation as a weakness once it has been seen
   again, usually when its fault is repeated alone, or at once if nothing cures it. A fault blames nobody if the
   `control_group` shows an overload. `coverage` decides whether a fault without a violation has tested anything.
   `reproducers` prints a weakness' scenario as a test.
"""
