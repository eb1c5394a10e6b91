"""Renders the configuration files of the lab's machines from the Jinja templates in this directory.

The caller passes the template's variables as keyword arguments. `text` returns one rendered template, and `write`
renders a whole folder, such as `node`, into a machine's directory. Both functions are in this file.
"""

from __future__ import annotations

from pathlib import Path

import jinja2

from evenkeel.lab import layout

_TEMPLATES = jinja2.Environment(
    loader=jinja2.FileSystemLoader(Path(__file__).parent),
    undefined=jinja2.StrictUndefined,
    trim_blocks=True,
    lstrip_blocks=True,
    keep_trailing_newline=True,
)


def text(name: str, **values: object) -> str:
    """Render the template `NAME.j2`, which sees the module `layout` as `lab`."""
    return _TEMPLATES.get_template(f"{name}.j2").render(values, lab=layout)


def write(folder: str, target: Path, **values: object) -> None:
    """Render all templates in `folder` into `target`, which they see as `home`. Scripts are made executable."""
    for name in _TEMPLATES.list_templates(filter_func=lambda name: name.startswith(f"{folder}/")):
        file = target / name.removeprefix(f"{folder}/").removesuffix(".j2")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text(name.removesuffix(".j2"), home=target, **values))
        if file.read_text().startswith("#!"):
            file.chmod(0o755)
