"""The policy: nothing in it has expired, and each selector still matches something.

The baseline lists the failures that are accepted for now, and its entries are called *debt*.
"""

from __future__ import annotations

from evenkeel.audit.fixtures import Expect, Profile, control
from evenkeel.audit.selectors import PolicyScope, UnmatchedSelector, selects_an_object, unmatched_selectors
from evenkeel.audit.waivers import Waivers
from evenkeel.base.profile.waivers import Waiver
from evenkeel.report.wording import count


@control(
    "LCM-25",
    "The policy is current: no waiver or debt has expired, and every selector matches",
    severity="low",
    reason="A misspelled selector leaves a service in the wrong tier, and a waiver without a finding would hide the "
    "next one. What has expired needs a new decision.",
    remedy="Correct or remove the line of evenkeel.yaml. For what has expired, fix the finding, or let its owner "
    "decide again and set a new date.",
    source="Evenkeel: docs/how-to/policy.md",
    last=True,
)
def test_policy_is_current(profile: Profile, waivers: Waivers, policy_scope: PolicyScope, expect: Expect) -> None:
    """This control runs after all others. No waiver and no entry of the baseline may have expired. Each entry that
    names objects, namespaces or node pools must match something, and a tier of your own must have an objective. Each
    waiver must have matched a finding, unless its control was unknown or not applicable. In a repository with several
    environments, a waiver only has to select an object. An entry without a match is unknown if it may be meant for a
    namespace or an environment that the audit has not seen entirely. It still fails if `scope.include` leaves out
    something in the audited part. Entries of the baseline that have expired or are fixed are only advice.
    """

    def report(selector: Waiver | UnmatchedSelector, message: str, *, path: str = "", conclusive: bool) -> None:
        """Report a selector without a match, as unknown unless it is `conclusive`."""
        if not conclusive:
            expect.uncertain(f"{selector.file}:{selector.line}", f"{message} in this part of the input")
        else:
            expect(selector, False, message, path=path)

    for waiver in waivers.waivers:
        expect(waiver, not waivers.expired(waiver), f"expired on {waiver.expires}", path="expires", value=waiver.owner)
    if policy_scope.base is None:  # the audit does not compare a change with its base commit
        is_whole = not policy_scope.is_partial and not any(state.gaps for state in policy_scope.environments.values())
        for waiver in waivers.unmatched():
            if len(policy_scope.environments) == 1 or _is_misdirected(waiver, policy_scope):
                report(waiver, "no finding matches this waiver any more", path="selector", conclusive=is_whole)
        for selector in unmatched_selectors(profile, policy_scope):
            report(selector, selector.message, conclusive=selector.is_conclusive)
    else:
        # A change is audited with the policy of its base, which still has the lines that the change makes unnecessary.
        # Those are not reported. But a change must not rename a service so that it no longer matches its tier. So a
        # selector fails only if it matched in the base, and its loss makes a limit milder (it is not `is_lenient`).
        before = unmatched_selectors(profile, PolicyScope({"": policy_scope.base}))
        already_unmatched = {(selector.reference, selector.pattern) for selector in before}
        for selector in unmatched_selectors(profile, policy_scope):
            is_harmless = selector.is_lenient or (selector.reference, selector.pattern) in already_unmatched
            expect(selector, is_harmless, selector.message)
    if profile.baseline:
        _check_baseline(waivers, expect)


def _is_misdirected(waiver: Waiver, scope: PolicyScope) -> bool:
    """Return whether the waiver names a kind or a namespace, but selects no object in any environment.

    With several environments, a waiver without a finding is not enough, because its finding may be in another one.
    """
    return bool(waiver.selector.kind or waiver.selector.namespace) and not selects_an_object(waiver, scope)


def _check_baseline(waivers: Waivers, expect: Expect) -> None:
    """Give advice about the entries of the baseline that have expired or are fixed."""
    expired = waivers.debt.expired
    first = min((entry.expires for entry in expired), default="")
    # This is only advice: a finding that an expired entry covered now fails its own control, unless it was fixed.
    expect("the baseline", not expired, f"has {count(len(expired), 'expired line')}, since {first}", minor=True)
    fixed = [entry for entry in waivers.debt.unseen() if entry.control in waivers.evaluated_controls]
    message = f"has {count(len(fixed), 'fixed finding')}; remove what is fixed with `evenkeel init --prune`"
    expect("the baseline", not fixed, message, minor=True)
