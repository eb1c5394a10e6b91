"""A service with one pod may go down, but must not lose its state. These tests need --accept-outage."""

from evenkeel.testing import eventually


def test_reads_continue_while_writes_fail(chaos, cache):
    with chaos.client(cache.read, rate=5) as reads, chaos.client(cache.write, rate=5) as writes:
        with chaos.fault("process-freeze", app=cache.primary) as frozen:
            eventually(lambda: writes.during(frozen).failed >= 3, within_s=15)
        eventually(writes.succeeding, within_s=30)
    assert writes.during(frozen).succeeded == 0
    assert reads.during(frozen).failed == 0


def test_a_job_outlives_its_worker(chaos, cache):
    with chaos.fault("pod-kill", app=cache.worker, start=False) as kill:
        cache.submit("report")
        eventually(lambda: cache.attempts("report") == 1, within_s=30)
        kill.start()
        eventually(lambda: cache.is_done("report"), within_s=30)
    assert cache.attempts("report") == 2


def test_data_outlives_the_pod_that_serves_it(chaos, cache):
    cache.cli("set", "invoice", "paid")
    with chaos.fault("pod-kill", app=cache.primary, on="pod/primary-0", target="delete") as deletion:
        deletion.wait_for_recovery(within_s=60)
    assert cache.cli("get", "invoice") == "paid"


def test_a_rate_limit_survives_a_restart(chaos, cache):
    assert [cache.admits("alice") for _ in range(4)] == [True, True, True, False]
    with chaos.fault("rolling-update", app=cache.primary) as restart:
        restart.wait_for_recovery(within_s=60)
    eventually(lambda: cache.admits("bob"), within_s=15)
    assert not cache.admits("alice")
