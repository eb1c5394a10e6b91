"use strict";
// Adds filters, search, and the findings beyond the first few. The rest of the report works without JavaScript.
(() => {
  const PAGE_SIZE = 100;
  const { texts, rows } = JSON.parse(document.getElementById("findings").textContent);
  const filters = document.querySelector(".filters");
  if (!filters) return;
  filters.hidden = false;
  const lowercaseTexts = texts.map((text) => text.toLowerCase());
  const query = document.getElementById("query");
  const layer = document.getElementById("layer");
  const severity = document.getElementById("severity");
  const chips = [...document.querySelectorAll(".chip")];
  const controls = [...document.querySelectorAll(".control")].map((node) => ({
    node,
    data: rows[node.dataset.n],
    text: node.textContent.toLowerCase(),
    head: node.querySelector("summary").textContent.toLowerCase(),
    tbody: node.querySelector("table.found tbody"),
    more: node.querySelector(".more"),
    renderedQuery: "", // the query that the table was last rendered for
  }));

  const searchables = [...document.querySelectorAll("[data-found]")].map((node) => ({
    node,
    kind: node.dataset.found,
    text: node.textContent.toLowerCase(),
  }));

  const element = (tag, text) => {
    const node = document.createElement(tag);
    if (text !== undefined) node.textContent = text; // never as markup: names come from the cluster
    return node;
  };

  const elementWithCode = (tag, text) => {
    const node = element(tag);
    node.append(...text.split(/`([^`]+)`/).map((part, i) => (i % 2 ? element("code", part) : part)));
    return node;
  };

  const findingRow = ([object, fileLine, path, value, message, waiver]) => {
    const tr = element("tr");
    const cells = [element("td", texts[object]), elementWithCode("td", texts[message]), element("td")];
    if (texts[fileLine]) cells[0].append(element("small", texts[fileLine]));
    if (texts[waiver]) cells[1].append(element("small", texts[waiver]));
    if (texts[path]) cells[2].append(element("code", texts[path]), " = ", element("code", texts[value]));
    tr.append(...cells);
    return tr;
  };

  // A long table is rendered only when its control is open, with the matching rows, one page at a time.
  const renderTable = (control, term, hits) => {
    control.renderedQuery = term;
    const matching = hits ? control.data.filter((finding) => finding.some((i) => hits.has(i))) : control.data;
    const findings = matching.length ? matching : control.data;
    let shown = 0;
    const showMore = () => {
      control.tbody.append(...findings.slice(shown, shown + PAGE_SIZE).map(findingRow));
      shown = Math.min(shown + PAGE_SIZE, findings.length);
      const count = `${shown.toLocaleString("en")} of ${findings.length.toLocaleString("en")}`;
      control.more.replaceChildren(element("span", findings === control.data ? count : count + " that match"));
      if (shown < findings.length) {
        const button = element("button", `Show ${Math.min(PAGE_SIZE, findings.length - shown)} more`);
        button.type = "button";
        button.addEventListener("click", showMore);
        control.more.append(button);
      }
    };
    control.tbody.replaceChildren();
    showMore();
  };

  const updateTable = (control, term, hits) => {
    if (control.data && control.node.open && control.renderedQuery !== term) renderTable(control, term, hits);
  };

  // Hide the elements other than controls that do not match, and return links to the first match of each kind.
  const filterOtherElements = (term) => {
    const matchesByKind = new Map();
    for (const { node, kind, text } of searchables) {
      node.hidden = !text.includes(term);
      if (node.hidden || !term) continue;
      matchesByKind.set(kind, [...(matchesByKind.get(kind) ?? []), node]);
      if (kind === "profile value") node.closest("details").open = true;
    }
    return [...matchesByKind].flatMap(([kind, nodes]) => {
      const link = element("a", `${nodes.length} ${kind}${nodes.length === 1 ? "" : "s"}`);
      link.href = `#${nodes[0].closest("[id]").id}`;
      return [", ", link];
    });
  };

  let hits = null;
  const applyFilters = () => {
    const term = query.value.trim().toLowerCase();
    const verdicts = chips.filter((chip) => chip.ariaPressed === "true").map((chip) => chip.dataset.verdict);
    hits = term ? new Set(lowercaseTexts.flatMap((text, i) => (text.includes(term) ? [i] : []))) : null;
    let visible = 0;
    for (const control of controls) {
      const { verdict, layer: controlLayer, severity: controlSeverity } = control.node.dataset;
      const shown =
        (!verdicts.length || verdicts.includes(verdict)) &&
        (!layer.value || controlLayer === layer.value) &&
        (!severity || !severity.value || controlSeverity === severity.value) &&
        (!term || control.text.includes(term) ||
          (hits.size > 0 && control.data?.some((finding) => finding.some((i) => hits.has(i)))));
      control.node.hidden = !shown;
      visible += shown;
      if (shown) updateTable(control, term, hits);
    }
    const summary = visible === controls.length ? `${visible} controls` : `${visible} of ${controls.length} controls`;
    document.getElementById("matched").replaceChildren(summary, ...filterOtherElements(term));
    document.getElementById("nothing").hidden = visible > 0;
  };

  for (const control of controls) {
    control.node.addEventListener("toggle", () => updateTable(control, query.value.trim().toLowerCase(), hits));
  }
  for (const chip of chips) {
    chip.addEventListener("click", () => {
      chip.ariaPressed = chip.ariaPressed === "true" ? "false" : "true";
      applyFilters();
    });
  }
  query.addEventListener("input", applyFilters);
  layer.addEventListener("change", applyFilters);
  severity?.addEventListener("change", applyFilters);

  // Following a link to a control opens it. All controls are open while the page is printed.
  const openLinkedControl = () => {
    const target = document.getElementById(decodeURIComponent(location.hash.slice(1)));
    if (target?.matches("details")) target.open = true;
  };
  addEventListener("hashchange", openLinkedControl);
  let opened = [];
  addEventListener("beforeprint", () => {
    opened = controls.filter(({ node }) => !node.open);
    for (const { node } of opened) node.open = true;
  });
  addEventListener("afterprint", () => {
    for (const { node } of opened) node.open = false;
  });
  openLinkedControl();
  applyFilters();
})();
