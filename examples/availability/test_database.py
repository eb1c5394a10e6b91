"""A database of three members loses one, or is upgraded."""

from evenkeel.testing import eventually


def test_another_member_takes_over_from_a_frozen_leader(chaos, db, table):
    old = db.leader()
    with chaos.writes(table.insert, read_back=table.numbers) as writes:
        with chaos.fault("process-freeze", app=db.app, on=f"pod/{old}"):
            eventually(lambda: db.leader() != old, within_s=15)
            eventually(writes.succeeding, within_s=15)
    assert writes.lost == []
    assert writes.max_outage_s < 15


def test_a_leader_that_was_cut_off_rejoins(chaos, db, table):
    old = db.leader()
    with chaos.writes(table.insert, read_back=table.numbers) as writes:
        with chaos.fault("pod-cut-off", app=db.app, on=f"pod/{old}"):
            eventually(lambda: db.leader() != old, within_s=15)
            eventually(writes.succeeding, within_s=15)
            assert old not in db.in_sync()
        eventually(lambda: old in db.in_sync(), within_s=30)
    assert writes.lost == []


def test_an_isolated_leader_acknowledges_no_write(chaos, db):
    old = db.leader()
    with chaos.client(lambda: db.etcdctl(old, "put", "colour", "blue"), rate=0.5, timeout_s=10) as inside:
        with chaos.fault("pod-cut-off", app=db.app, on=f"pod/{old}") as cut:
            eventually(lambda: db.leader() != old, within_s=15)
            eventually(lambda: inside.during(cut).failed >= 3, within_s=30)
            assert "blue" in db.etcdctl(old, "get", "colour", "--consistency=s")  # the client does reach it
        eventually(inside.succeeding, within_s=30)
    assert inside.during(cut).succeeded == 0


def test_all_members_are_in_sync_after_the_leader_crashes(chaos, db, table):
    old = db.leader()
    with chaos.writes(table.insert, read_back=table.numbers) as writes:
        with chaos.fault("container-kill", app=db.app, on=f"pod/{old}"):
            eventually(lambda: db.in_sync() == db.members, within_s=60)
            eventually(writes.succeeding, within_s=15)
    assert writes.lost == []
    copies = {db.etcdctl(member, "get", "", "--prefix") for member in db.members}
    assert len(copies) == 1


def test_an_alert_fires_for_a_silent_member_and_clears(chaos, db):
    alert = 'ALERTS{alertname="MemberDown", alertstate="firing"}'
    eventually(lambda: len(chaos.query('up{job="example-etcd"} == 1')) == len(db.members), within_s=60)
    eventually(lambda: not chaos.query(alert), within_s=60)
    with chaos.fault("process-freeze", app=db.app, on="pod/db-1"):
        firing = eventually(lambda: chaos.query(alert), within_s=60)
        assert [series.labels["pod"] for series in firing] == ["db-1"]
    eventually(lambda: not chaos.query(alert), within_s=60)


def test_an_upgrade_and_its_downgrade_lose_no_write(chaos, db, table):
    before = db.quotas_mib()[0]
    with chaos.writes(table.insert, read_back=table.numbers, rate=5) as writes, chaos.observe(app=db.app):
        db.release.upgrade(quotaMiB=512)
        eventually(lambda: db.quotas_mib() == [512] * 3, within_s=20)
        db.release.upgrade(quotaMiB=before)
        eventually(lambda: db.quotas_mib() == [before] * 3, within_s=20)
    assert writes.lost == []
    assert writes.max_outage_s < 20


def test_an_upgrade_in_steps_loses_no_write(chaos, db, table):
    before = db.quotas_mib()[0]
    with chaos.writes(table.insert, read_back=table.numbers, rate=5) as writes, chaos.observe(app=db.app):
        db.release.upgrade(quotaMiB=768, partition=2)
        eventually(lambda: db.quotas_mib() == [before, before, 768], within_s=20)
        eventually(writes.succeeding, within_s=15)
        db.release.upgrade(partition=0)
        eventually(lambda: db.quotas_mib() == [768] * 3, within_s=20)
    assert writes.lost == []
