"""Stateless services are updated, and lose pods."""

import pytest

from evenkeel.testing import eventually


def test_an_upgrade_drops_no_request(chaos, web):
    with chaos.client(web.version) as calls, chaos.observe(app=web.app):
        web.release.upgrade(version="v2")
        eventually(lambda: {web.version() for _ in range(10)} == {"v2"}, within_s=30)
    assert calls.failed == 0


def test_most_requests_succeed_while_pods_keep_dying(chaos, web):
    with chaos.client(web.version) as calls:
        for _ in range(3):
            with chaos.fault("pod-kill", app=web.app) as kill:
                kill.wait_for_recovery(within_s=60)
    assert calls.success_rate > 0.95


@pytest.mark.under_fault("pod-kill", app="example-web/web", target="delete", max_outage_s=1)
def test_the_home_page_names_its_version(web):
    assert web.version().startswith("v")


def test_settings_can_be_edited_while_the_webhook_restarts(chaos, web, settings):
    with chaos.patched(f"deployment/{web.app}", {"spec": {"replicas": 0}}):
        with chaos.client(settings.edit, rate=5) as edits:
            with chaos.fault("rolling-update", app=settings.webhook) as restart:
                restart.wait_for_recovery(within_s=60)
        assert settings.are_validated()
    assert edits.failed <= 2  # this webhook does not finish the request that it has when it exits
