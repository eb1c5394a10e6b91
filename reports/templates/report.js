// Applies the filter to the whole page, and counts what is left. The rest of the report works without JavaScript.
(() => {
  const others = all("[data-found]:not([data-found=service])").map(itemOf);
  const headline = document.querySelector("h1");
  const wholeHeadline = headline.textContent;

  const describeServices = (services) => {
    if (!services.length) return "No service matches the filter.";
    const having = (state) => services.filter((service) => service[state]).length;
    const [failing, total] = [having("failing"), count(services.length, "service")];
    return [
      failing ? `${number(failing)} of ${total} ${failing === 1 ? "misses its" : "miss their"} objectives.` : `No known impact on ${total} fails the policy.`,
      having("down") && `${number(having("down"))} ${having("down") === 1 ? "is" : "are"} down now.`,
      having("waived") && `Outages of ${count(having("waived"), "service")} are waived.`,
      having("unknown") && `Some impacts on ${count(having("unknown"), "service")} are unknown.`,
    ].filter(Boolean).join(" ");
  };

  const describeWeaknesses = () => {
    const matching = all(".weakness:not([hidden])").length;
    return matching ? `${number(matching)} ${matching === 1 ? "weakness matches" : "weaknesses match"} the filter.` : "No weakness to fix matches the filter.";
  };

  const describeResults = (controls) => {
    const having = (verdict) =>
      [["control", controls.filter((control) => control.verdict === verdict)], ["fault", all(`.fault[data-verdict=${verdict}]:not([hidden])`)], ["load test", all(`.load[data-verdict=${verdict}]:not([hidden])`)]]
        .filter(([, items]) => items.length).map(([noun, items]) => count(items.length, noun)).join(" and ");
    return [having("fail") && `${having("fail")} failed.`, having("unknown") && `${having("unknown")} could not be evaluated.`].filter(Boolean).join(" ");
  };

  const countTeams = (services, findings) => {
    for (const row of all("#teams tbody tr")) {
      const isOwn = ({ scopes }) => scopes.some(([team]) => team === row.dataset.team);
      const [own, found] = [services.filter(isOwn), findings.filter(isOwn)];
      const totals = [own, own.filter((s) => s.failing), own.filter((s) => s.unknown && !s.failing), ...["fail", "waived"].map((verdict) => found.filter((f) => f.verdict === verdict))];
      all("td", row).forEach((cell, index) => (cell.textContent = number(totals[index].length)));
      row.hidden = totals.every((items) => !items.length);
    }
  };

  watchFilter(() => {
    for (const item of others) item.node.hidden = !matches(item);
    if (filter.q) document.querySelector("#profile details")?.setAttribute("open", "");
    const services = filterMatrix();
    const controls = filterControls();
    filterGraph();
    countTeams(services, controls.flatMap(({ findings }) => findings));
    for (const link of all(".contents a[data-counts]")) {
      const section = document.querySelector(link.getAttribute("href"));
      const visible = all(link.dataset.counts, section).filter((node) => !node.hasAttribute("hidden")).length;
      link.hidden = section.hidden = isFiltered() && !visible;
      link.querySelector("b")?.replaceChildren(number(visible));
    }
    const terms = Object.entries({ team: filter.team, namespace: filter.namespace, text: filter.q.trim() }).filter(([, value]) => value);
    document.getElementById("filtered").hidden = !isFiltered();
    document.querySelector("#filtered b").textContent = terms.map(([name, value]) => `${name} “${value}”`).join(", ");
    document.body.classList.toggle("is-filtered", isFiltered());
    const found = "planned" in headline.dataset ? describeWeaknesses() : describeServices(services);
    headline.textContent = isFiltered() ? `${found} ${describeResults(controls)}` : wholeHeadline;
  });

  let opened = [];
  addEventListener("beforeprint", () => {
    opened = all(".controls > .control:not([open]), #passed:not([open])");
    for (const node of opened) node.open = true;
  });
  addEventListener("afterprint", () => {
    for (const node of opened) node.open = false;
  });
})();
