"""Files are read as people and Windows save them, and what people added to them survives an update."""

import io
from datetime import date

import msgspec
import pytest
import yaml
from msgspec.structs import replace

from evenkeel.base import profile as profiles
from evenkeel.base.inputs import bounded_yaml, yaml_comments
from evenkeel.base.profile import ProfileError, baseline, baseline_edit, reading
from evenkeel.base.timing.durations import duration_s, parse_duration
from evenkeel.chaos.context import settings
from evenkeel.kube.objects.workload import Deployment
from evenkeel.kube.snapshot import manifests
from evenkeel.sources import plain
from tests.sources.files import deployment, write


def policy(tmp_path, text, encoding="utf-8"):
    (tmp_path / "evenkeel.yaml").write_text(text, encoding=encoding, newline="\r\n")
    return profiles.load(policy=tmp_path / "evenkeel.yaml")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_files_and_pipes_are_read_in_the_encodings_of_windows(tmp_path, encoding):
    assert policy(tmp_path, "owner_label: équipe\n", encoding).owner_label == "équipe"
    content = f"{deployment('web')}\n---\n{deployment('api')}".replace("\n", "\r\n").encode(encoding)
    (file := tmp_path / "all.yaml").write_bytes(content)
    for snapshot in (manifests.read([file]), manifests.read(["-"], io.BytesIO(content))):
        assert {found.name for found in snapshot.list_objects(Deployment)} == {"web", "api"}
    assert len(plain.read_file(write(tmp_path, {}), file).documents) == 2


@pytest.mark.parametrize(
    ("text", "seconds"), [("500ms", 0.5), ("1m30s", 90), (".5s", 0.5), ("0", 0), ("030", 30), ("090", 90), ("030s", 30)]
)
def test_every_time_of_the_policy_takes_a_duration_or_decimal_seconds(tmp_path, text, seconds):
    profile = policy(
        tmp_path,
        f"tiers: {{critical: {{max_outage: {text}}}}}\nbalancer_failover_s: {text}\nbudgets: {{F-01: {{app: {text}}}}}",
    )
    values = profile.tier("critical").max_outage_s, profile.balancer_failover_s, profile.budgets["F-01"]["app"]
    assert values == (seconds,) * 3
    assert parse_duration(text, needs_unit=False) == seconds


@pytest.mark.parametrize("text", ["1:30", "1.2.3s", "-5s", "1d", "s"])
def test_what_is_no_duration_is_refused(tmp_path, text):
    assert duration_s(text) is None
    for key in ("recovery_budget_s: {}", "tiers: {{critical: {{max_outage: {} }}}}"):
        with pytest.raises(ProfileError, match="expected a duration"):
            policy(tmp_path, key.format(text))


def test_numbers_for_other_programs_keep_their_meaning():
    values = reading.parse("environments: {prod: {set: {mode: 0644, wait_s: 30s}}}")
    assert values["environments"]["prod"]["set"] == {"mode": "0644", "wait_s": "30s"}  # as `helm --set` has them
    assert bounded_yaml.load("defaultMode: 0644") == {"defaultMode": 0o644}


BASELINE = """\
# Reviewed by Ann
version: 1
findings:  # the audit of May
  # OPS-31
  - {expires: 2027-03-31, control: APP-01, object: 'web #1'}  # Bob's
  - expires: 2027-03-31  # extended twice
    control: APP-22
    object: api
    count: 3

  # OPS-32
  - {control: APP-03, object: db,   expires: 2027-03-31}
unevaluated:  # until it has a Service
- {expires: 2027-03-31}
# The end
"""
PRUNED = """\
# Reviewed by Ann
version: 1
findings:  # the audit of May
  # OPS-31
  # Bob's
  - {control: APP-22, object: api, count: 2, expires: 2027-03-31}  # extended twice

  # OPS-32
  - {control: APP-03, object: db,   expires: 2027-03-31}
unevaluated: []  # until it has a Service
# The end
"""


def read(text):
    return msgspec.convert(reading.parse(text), baseline.Baseline)


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_pruning_changes_only_the_lines_of_its_entries(newline):
    before = read(BASELINE)
    after = replace(before, findings=(replace(before.findings[1], count=2), before.findings[2]), unevaluated=())
    assert baseline_edit.pruned_text(BASELINE.replace("\n", newline), before, after) == PRUNED.replace("\n", newline)


@pytest.mark.parametrize(
    "entries",
    [
        " [{expires: 2027-01-01}, {expires: 2027-01-01, owner: b}]",
        "\n- {expires: &d 2027-01-01}\n- {expires: *d, owner: b}",
    ],
)
def test_pruning_keeps_comments_also_where_entries_share_a_line_or_an_anchor(entries):
    text = f"version: 1  # first\nunevaluated:{entries}  # last\n"
    after = baseline.Baseline(1, unevaluated=(baseline.Entry(expires=date(2027, 1, 1), owner="b"),))
    pruned = baseline_edit.pruned_text(text, read(text), after)
    assert read(pruned) == after
    assert {"# first", "# last"} <= set(yaml_comments.find(pruned).values())


def test_comments_are_carried_over_once():
    once = yaml_comments.carry_over("# header\na: 'x # y'  # mine\n", "# header\na: 1\n")
    assert once == yaml_comments.carry_over(once, "# header\na: 1\n") == "# mine\n# header\na: 1\n"
    assert yaml.safe_load(once) == {"a": 1}


@pytest.mark.parametrize(("text", "seconds"), [("1m30s", 90), ("030", 30), ("", 0)])
def test_an_option_takes_the_same_durations(text, seconds):
    assert settings.from_options({"stop_after_outage": text}).stop_after_outage == seconds
