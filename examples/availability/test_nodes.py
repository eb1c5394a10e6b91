"""Nodes and zones fail, or are taken out of service. This also hits the other pods on them."""

import time

from evenkeel.testing import eventually


def test_a_budget_keeps_a_drain_blocked(chaos, db, strict_budget):
    node = db.release.node_of("db-0").name
    with chaos.fault("node-drain", app=db.app, on=f"node/{node}", target="blocked"):
        time.sleep(5)  # the drain keeps trying
        assert db.in_sync() == db.members


def test_the_leader_leaves_a_node_that_is_marked_for_retirement(chaos, db, table):
    old = db.leader()
    node = db.release.node_of(old)
    taints = [*node.spec.get("taints", []), {"key": "example.com/retiring", "effect": "NoExecute"}]
    with chaos.writes(table.insert, read_back=table.numbers, rate=5) as writes:
        with chaos.patched(f"node/{node.name}", {"spec": {"taints": taints}}, app=db.app):
            eventually(lambda: db.leader() != old, within_s=30)
            eventually(writes.succeeding, within_s=15)
        eventually(lambda: old in db.in_sync(), within_s=60)
    assert writes.lost == []


def test_two_zones_keep_writing_when_the_third_is_separated(chaos, db, table):
    old = db.leader()
    with chaos.writes(table.insert, read_back=table.numbers, rate=5) as writes:
        with chaos.fault("partition", app=db.app, on=f"zone/{db.zone_of(old)}"):
            eventually(lambda: db.in_sync() == db.members - {old}, within_s=30)
            eventually(writes.succeeding, within_s=30)
        eventually(lambda: db.in_sync() == db.members, within_s=60)
    assert writes.lost == []


def test_no_write_is_lost_with_the_leaders_zone(chaos, db, table):
    old = db.leader()
    with chaos.writes(table.insert, read_back=table.numbers, rate=5) as writes:
        with chaos.fault("zone-outage", app=db.app, on=f"zone/{db.zone_of(old)}"):
            eventually(lambda: db.leader() != old, within_s=30)
            eventually(writes.succeeding, within_s=30)
        eventually(lambda: db.in_sync() == db.members, within_s=60)
    assert writes.lost == []


def test_a_job_starts_while_a_control_plane_node_is_down(chaos, web):
    with chaos.fault("master-power-cut", app=web.app):
        job = eventually(web.start_job, within_s=30)
        eventually(lambda: web.has_completed(job), within_s=90)
