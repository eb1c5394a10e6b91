"""Parses Fluentd and Fluent Bit configurations, and checks that they survive a restart without losing logs."""

from __future__ import annotations

import re
from dataclasses import dataclass, field

from evenkeel.audit.expect import Expect
from evenkeel.kube.objects.cluster import ConfigMap
from evenkeel.kube.unstructured import mapping, mappings, parse_embedded_yaml, text

NON_STORING_OUTPUTS = frozenset({"null", "stdout", "counter"})
"""Outputs that store nothing."""
ROUTING_OUTPUTS = frozenset({"relabel", "rewrite_tag_filter", "route", "label_router", "detect_exceptions", "retag"})
"""Outputs that only pass records on within Fluentd."""


FLUENTD_POSITION_KEY = "pos_file"
FLUENT_BIT_POSITION_KEY = "db"
"""The parameters with which a tail input names the file that stores its read position."""
_OPENING_TAG = re.compile(r"^<(\w+)(?:\s+(.*?))?>$")
_CLOSING_TAG = re.compile(r"^</(\w+)>$")


@dataclass
class Section:
    """A configuration section, such as Fluentd's `<match>` or Fluent Bit's `[OUTPUT]`. Keys are in lower case."""

    name: str
    argument: str = ""
    values: dict[str, str] = field(default_factory=dict)
    children: list[Section] = field(default_factory=list)

    @property
    def type(self) -> str:
        """The name of the section's plugin, in lower case."""
        return self.values.get("@type", self.values.get("type", self.values.get("name", ""))).lower()

    @property
    def buffer(self) -> Section:
        """The output's `<buffer>` section, or its equivalent built from the legacy `buffer_*` parameters."""
        legacy = {"@type": self.values.get("buffer_type", ""), "path": self.values.get("buffer_path", "")}
        return next((child for child in self.children if child.name == "buffer"), Section("buffer", values=legacy))

    def find_all(self, name: str) -> list[Section]:
        """Return the child sections called `name`, including those inside a `<label>`."""
        labels = [section for section in self.children if section.name == "label"]
        return [section for section in self.children if section.name == name] + [
            nested for section in labels for nested in section.find_all(name)
        ]


@dataclass(frozen=True)
class Pipeline:
    """A log pipeline: its tail inputs, outputs and global settings. `position_key` identifies the product."""

    position_key: str
    tail_inputs: list[Section]
    outputs: list[Section]
    service: Section

    def check_durability(self, config: ConfigMap, expect: Expect) -> None:
        """Expect position files, an output and file buffers, without which a restart loses log records."""
        for index, tail in enumerate(self.tail_inputs):
            message = (
                f"a tail input has no {self.position_key} setting: "
                "after a restart the log collector reads logs twice or skips some"
            )
            expect(config, tail.values.get(self.position_key), message, path=f"data: tail[{index}].{self.position_key}")
        storing_outputs = [output for output in self.outputs if output.type not in NON_STORING_OUTPUTS]
        names = ", ".join(output.type for output in self.outputs) or "none"
        if not expect(
            config,
            storing_outputs,
            "the log collector has no output: log records are sent nowhere",
            path="data: outputs",
            value=names,
        ):
            return
        if self.position_key == FLUENTD_POSITION_KEY:
            self._check_fluentd_buffers(storing_outputs, config, expect)
        elif self.position_key == FLUENT_BIT_POSITION_KEY:
            self._check_fluent_bit_buffers(config, expect)

    def _check_fluentd_buffers(self, storing_outputs: list[Section], config: ConfigMap, expect: Expect) -> None:
        """Expect each output to buffer in a file, unless it writes to a file itself."""
        for output in storing_outputs:
            buffer_type = output.buffer.type
            message = f"output {output.type} buffers in memory: a restart loses unsent records"
            path = f"data: match {output.argument or '**'} buffer.@type"
            expect(
                config, buffer_type.startswith("file") or output.type == "file", message, path=path, value=buffer_type
            )

    def _check_fluent_bit_buffers(self, config: ConfigMap, expect: Expect) -> None:
        """Expect each tail input to buffer in the file system, at a path that the service section sets."""
        for index, tail in enumerate(self.tail_inputs):
            buffer_type = tail.values.get("storage.type", "")
            message = "a tail input buffers in memory: a restart loses unsent log records"
            if expect(
                config,
                buffer_type == "filesystem",
                message,
                path=f"data: tail[{index}].storage.type",
                value=buffer_type,
            ):
                message = "storage.type is filesystem, but storage.path is not set"
                expect(config, self.service.values.get("storage.path"), message, path="data: service.storage.path")

    @property
    def persistent_paths(self) -> list[str]:
        """The files and directories that must outlive the pod."""
        paths = [section.values.get(self.position_key, "") for section in self.tail_inputs]
        paths += [section.buffer.values.get("path", "") for section in self.outputs]
        paths.append(self.service.values.get("storage.path", ""))
        return [path for path in dict.fromkeys(paths) if path.startswith("/")]


def _build_pipeline(
    position_key: str, inputs: list[Section], outputs: list[Section], service: Section
) -> Pipeline | None:
    """Return a pipeline, or None if no input or output names a plugin."""
    if not any(section.type for section in (*inputs, *outputs)):
        return None
    return Pipeline(position_key, [section for section in inputs if section.type == "tail"], outputs, service)


def parse_fluentd(content: str) -> Pipeline | None:
    """Return the pipeline of a Fluentd configuration, or None for any other text."""
    stack = [Section("root")]
    for line in map(str.strip, content.splitlines()):
        if opened := _OPENING_TAG.match(line):
            section = Section(opened[1], opened[2] or "")
            stack[-1].children.append(section)
            stack.append(section)
        elif _CLOSING_TAG.match(line):
            stack = stack[:-1] or stack
        elif line and not line.startswith("#"):
            key, _, value = line.partition(" ")
            stack[-1].values[key.lower()] = value.strip().strip("\"'")
    root = stack[0]
    outputs = []
    for match in root.find_all("match"):
        stores = [child for child in match.children if child.name == "store"]
        outputs += stores if match.type in ("copy", "roundrobin") else [match]
    return _build_pipeline(
        FLUENTD_POSITION_KEY,
        root.find_all("source"),
        [child for child in outputs if child.type not in ROUTING_OUTPUTS],
        root,
    )


def parse_fluent_bit(content: str) -> Pipeline | None:
    """Return the pipeline of a classic or YAML Fluent Bit configuration, or None for any other text."""
    root = Section("root")
    for line in map(str.strip, content.splitlines()):
        if line.startswith("[") and line.endswith("]"):
            root.children.append(Section(line[1:-1].lower()))
        elif line and not line.startswith(("#", "@")) and root.children:
            key, _, value = line.partition(" ")
            root.children[-1].values[key.lower()] = value.strip()
    if not root.children and "pipeline:" in content:
        document = next(iter(parse_embedded_yaml(content)), None)
        for name, entries in (
            ("service", [mapping(document, "service")]),
            ("input", mappings(document, "pipeline.inputs")),
            ("output", mappings(document, "pipeline.outputs")),
        ):
            root.children += [Section(name, values={k.lower(): text(v) for k, v in entry.items()}) for entry in entries]
    service = next(iter(root.find_all("service")), Section("service"))
    return _build_pipeline(FLUENT_BIT_POSITION_KEY, root.find_all("input"), root.find_all("output"), service)
