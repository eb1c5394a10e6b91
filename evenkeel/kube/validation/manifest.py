"""Validates one manifest, in a single pass that decodes each value as the API server does and then checks it.

A `Place` locates a value as the tuple (its parent's place, its key or index, its parent's schema type). An error is
`incomplete` if adding fields would fix it. A placeholder is an encrypted value, or a string with a `${variable}`.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from msgspec.structs import replace

from evenkeel.kube.kinds import by_api
from evenkeel.kube.objects.base import FieldError
from evenkeel.kube.placeholders import is_placeholder
from evenkeel.kube.unstructured import mapping, mappings
from evenkeel.kube.validation import type_fields, unknown_fields
from evenkeel.kube.validation.object_rules import metadata_errors
from evenkeel.kube.validation.rules import EMPTY, Part, missing
from evenkeel.kube.validation.schema import ANYTHING, Shape, object_type, schema

MAX_ERRORS = 100
"""The number of certain errors, and of uncertain ones, after which more of them are not recorded for an object."""

_WITH_POD_TEMPLATE = {("argoproj.io", "Rollout"), ("apps.openshift.io", "DeploymentConfig")}
_UNSUBSTITUTED = "has a variable that was not substituted"
_TYPE_NAMES = {
    str: "a string",
    int: "a number",
    float: "a fraction",
    bool: "a boolean",
    list: "a list",
    dict: "a mapping",
}

Place = tuple[Any, Any, str] | None
"""A value's place: its parent's place, its key or index, and the parent's type if it has one. None is the root."""


def validate(manifest: dict[str, Any]) -> list[FieldError]:
    """Return what the API server would reject in a manifest. Removed versions have no errors.

    Of custom resources, only the pod spec of a Rollout or DeploymentConfig is checked.

    An error is uncertain if it depends on a `${variable}`, if the field may be newer than the schema, or if a
    program may add it. No error has the value of a Secret, a ConfigMap or an environment variable.
    """
    type_name = schema().kinds.get(f"{manifest['apiVersion']} {manifest['kind']}")
    if (manifest["apiVersion"].partition("/")[0], manifest["kind"]) in _WITH_POD_TEMPLATE:
        return _pod_spec_errors(manifest)
    if type_name is None:
        error = type_fields.misspelling(manifest["apiVersion"], manifest["kind"]) if "metadata" in manifest else None
        return [error] if error else []
    if "sops" in manifest:  # SOPS removes this when it decrypts the file
        manifest = {key: value for key, value in manifest.items() if key != "sops"}
    walk = _Walk()
    decoded = walk.object(type_name, True, manifest, None)
    kind = by_api(manifest["apiVersion"], manifest["kind"])
    walk.report(None, metadata_errors(decoded, namespaced=kind is not None and kind.namespaced))
    unused_paths = _replaced_volumes(decoded)
    errors = walk.certain + walk.uncertain
    if _is_created_by_program(decoded):
        errors = [_left_to_program(error) if error.incomplete else error for error in errors]
    # No pod gets the volumes that claim templates replace, so missing fields and invalid values in them do no harm.
    return [
        error for error in errors if not (error.path.startswith(unused_paths) and (error.incomplete or error.value))
    ]


def _pod_spec_errors(resource: dict[str, Any]) -> list[FieldError]:
    """Return the errors that a custom resource's pod spec would have in a Deployment."""
    if not (template := mapping(resource, "spec.template")):
        return []
    spec = {"selector": {"matchLabels": mapping(template, "metadata.labels")}, "template": template}
    errors = validate({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "pods"}, "spec": spec})
    gets_images = bool(mappings(resource, "spec.triggers"))  # from an image stream
    return [
        error
        for error in errors
        if error.path.startswith("spec.template.spec") and not (gets_images and error.path.endswith(".image"))
    ]


def _is_created_by_program(manifest: Part) -> bool:
    """Return whether the object has only a `generateName`, which `kubectl apply` refuses, and is no hook."""
    metadata = manifest.get("metadata", EMPTY)
    is_hook = any(key.endswith("/hook") for key in metadata.get("annotations", EMPTY))
    return bool(metadata.get("generateName")) and not metadata.get("name") and not is_hook


def _left_to_program(error: FieldError) -> FieldError:
    return replace(error, message=f"{error.message}; whatever creates this object may add it", certain=False)


def _replaced_volumes(manifest: Part) -> tuple[str, ...]:
    """Return the field paths of the pod volumes that a StatefulSet replaces with claim templates of the same name.

    `validate` ignores missing fields and invalid values below these paths, because no pod gets these volumes.
    """
    spec = manifest.get("spec", EMPTY) if manifest["kind"] == "StatefulSet" else EMPTY
    claims = {claim.get("metadata", EMPTY).get("name") for claim in spec.get("volumeClaimTemplates", ())}
    volumes = spec.get("template", EMPTY).get("spec", EMPTY).get("volumes", ())
    return tuple(
        f"spec.template.spec.volumes[{i}]." for i, volume in enumerate(volumes) if volume.get("name") in claims
    )


class _Walk:
    """Collects the errors of one manifest. Its methods return a value as decoded, or None if that is impossible."""

    def __init__(self) -> None:
        self.certain: list[FieldError] = []
        self.uncertain: list[FieldError] = []
        self._unknown_values = 0

    def object(self, type_name: str, validated: bool, value: dict[Any, Any], place: Place) -> Part:
        """Check a mapping of the schema type `type_name`, and return those of its fields that could be decoded.

        Each field is checked first, then that the required fields are present, and last the type's rule, which relates
        several fields. Unless the object is `validated`, only the names and types of its fields are checked.
        """
        definition = object_type(type_name, validated)
        variables_before = self._unknown_values
        shapes = definition.fields
        decoded = {}
        has_unknown_field = False
        for key, item in value.items():
            shape = shapes.get(key)
            if shape is None:
                has_unknown_field = True
                self._unknown_field(str(key), (place, key, type_name))
            elif item is None or (item == "" and key in definition.required and shape.is_string):
                continue  # the field counts as absent, which is reported below if it is required
            elif (result := self._value(shape, item, (place, key, type_name))) is not None:
                decoded[key] = result
        for key in definition.required:
            if value.get(key) in (None, "", []):
                self.report(place, [missing(key)])
        # The rule is skipped if a field is invalid only because of a `${variable}`, whose value may satisfy the rule.
        has_variable = self._unknown_values != variables_before
        if definition.rule is not None and not has_variable:
            errors = definition.rule(decoded)
            if has_unknown_field:
                # Drop the error "needs exactly one of …" for an object that has none of them. The unknown field may be
                # another alternative that a newer Kubernetes has added.
                errors = (error for error in errors if error.path or not error.incomplete)
            self.report(place, errors)
        return decoded

    def _value(self, shape: Shape, value: Any, place: Place) -> Any:
        """Check a value against its `shape`, and return it as decoded, or None if the API server could not decode it.

        Objects, lists and maps are checked recursively. A scalar that can be decoded is returned even if it is invalid,
        and only the first check that it fails is reported.
        """
        if type(value) not in shape.python_types:
            if shape is ANYTHING:
                return value
            self._undecodable(place, value, f"must be {shape.description}, not {_TYPE_NAMES.get(type(value), 'this')}")
            return None
        if shape.type_name:
            return self.object(shape.type_name, shape.validated, value, place)
        if shape.item is not None:
            return self._list(shape.item, value, place) if type(value) is list else self._map(shape, value, place)
        if shape.decode_error is not None and (message := shape.decode_error(value)):
            if shape.is_string and is_placeholder(value):
                return value  # an encrypted Secret, or a certificate to be filled in: no rule reads it
            self._undecodable(place, value, message, quotable=not shape.is_string)  # a string may be a secret
            return None
        for check in shape.checks:
            if message := check(value):
                self.report(place, [FieldError("", message, value)])
                break
        return value

    def _list(self, shape: Shape, items: list[Any], place: Place) -> list[Any]:
        decoded = []
        for index, item in enumerate(items):
            result = self._value(shape, shape.zero if item is None else item, (place, index, ""))
            decoded.append(shape.zero if result is None else result)
        return decoded

    def _map(self, shape: Shape, entries: dict[Any, Any], place: Place) -> Part:
        assert shape.item is not None
        decoded = {}
        for raw_key, item in entries.items():
            key = raw_key if type(raw_key) is str else str(raw_key).lower()  # kubectl makes strings of YAML's keys
            for check in shape.checks:
                if message := check(key):
                    self.report((place, key, ""), [FieldError("", message, key)])
            result = self._value(shape.item, shape.item.zero if item is None else item, (place, key, ""))
            if result is not None:
                decoded[key] = result
        return decoded

    def _undecodable(self, place: Place, value: Any, message: str, *, quotable: bool = False) -> None:
        """Report a value that can't be decoded. It may be a password, unless it is known to be `quotable`."""
        self.report(place, [FieldError("", message, value if quotable or is_placeholder(value) else None)])

    def _unknown_field(self, key: str, place: Place) -> None:
        """Report a field that the schema lacks. The error is certain only for a patch directive or a likely mistake."""
        if key.startswith("$") and not is_placeholder(key):
            self.report(place, [FieldError("", "is only allowed in a patch", incomplete=True)])
        elif len(self.certain) < MAX_ERRORS:
            correction = unknown_fields.correction(key, _enclosing_types(place), schema().types)
            message = f"is not a field: {correction}" if correction else f"is unknown to Kubernetes {schema().release}"
            self.report(place, [FieldError("", message, certain=bool(correction))])

    def report(self, place: Place, errors: Iterable[FieldError]) -> None:
        """Record errors whose paths start at `place`. An error about a placeholder is recorded as uncertain."""
        for error in errors:
            path = ".".join(filter(None, (_path(place), error.path)))
            if is_placeholder(error.value):
                self._unknown_values += 1
                error = FieldError(path, _UNSUBSTITUTED, certain=False, has_variable=True)
            collected = self.certain if error.certain else self.uncertain
            if len(collected) < MAX_ERRORS:
                collected.append(replace(error, path=path))


def _path(place: Place) -> str:
    if place is None:
        return ""
    parent, key, type_name = place
    is_field = type_name or (isinstance(key, str) and key.isalpha())
    return f"{_path(parent)}.{key}".lstrip(".") if is_field else f"{_path(parent)}[{key}]"


def _enclosing_types(place: Place) -> list[str]:
    return [] if place is None else [*filter(None, [place[2]]), *_enclosing_types(place[0])]
