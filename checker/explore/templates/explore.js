const token = new URLSearchParams(location.search).get("token");
const filter = element("filter");
const choices = element("choices");
const POLL_MILLISECONDS = 200;
const PREFETCH_MILLISECONDS = 30;
leastFit = 0.7;

// The run is the index of its initial state, then that of each step. `at` is the selected step.
let run = [];
let at = 0;
// The first and last row that the loaded part of the diagram has.
let drawn = [0, 0];
let selfLoops = false;
let searching = false;
// The last step of each run that was shown, and the runs that the user has left, by path.
const titles = new Map();
let branches = [];

const text = (path) => path.join(".");
const parse = (path) => path.split(".").map(Number);
const here = () => run.slice(0, at + 1);
const isPrefix = (start, path) => start.every((choice, index) => choice === path[index]);
const address = (name, parameters) => `${name}?${new URLSearchParams({ ...parameters, token })}`;

async function ask(name, parameters, method = "GET") {
  const response = await fetch(address(name, parameters), { method }).catch(() => {
    throw new Error("The server does not answer. Is `splitbrain explore` still running?");
  });
  const isJson = response.headers.get("Content-Type") === "application/json";
  const answer = isJson ? await response.json() : { error: await response.text() };
  if (!response.ok) throw new Error(answer.error);
  return answer;
}

function say(message, alarm = false) {
  element("status").textContent = message;
  element("status").parentElement.classList.toggle("alarm", alarm);
}

// Actions run one after the other, so that each sees the result of the one before.
let queue = Promise.resolve();
let waiting = 0;
function act(action) {
  document.body.ariaBusy = ++waiting > 0;
  queue = queue
    .then(action)
    .catch((error) => say(error.message, true))
    .finally(() => (document.body.ariaBusy = --waiting > 0));
  return queue;
}

// -- showing a run ---------------------------------------------------------------------------

// Like setting innerHTML, but unchanged nodes stay, so that they are not laid out again.
function update(parent, html) {
  const template = document.createElement("template");
  template.innerHTML = html;
  updateChildren(parent, template.content);
}

function updateChildren(parent, source) {
  const isContainer = (node) => node.matches("#canvas, svg, .processes, details, ul");
  const key = (node) => (isContainer(node) ? node.tagName : node.outerHTML);
  const old = new Map();
  for (const node of parent.children) old.set(key(node), node);
  const wanted = [...source.children].map((fresh) => {
    const node = old.get(key(fresh)) ?? fresh;
    old.delete(key(fresh));
    if (node !== fresh && isContainer(node)) {
      for (const { name, value } of fresh.attributes) {
        if (name !== "open" && node.getAttribute(name) !== value) node.setAttribute(name, value);
      }
      updateChildren(node, fresh);
    }
    return node;
  });
  const kept = new Set(wanted);
  for (const node of [...parent.children]) if (!kept.has(node)) node.remove();
  let next = parent.firstElementChild;
  for (const node of wanted) {
    if (node === next) next = next.nextElementSibling;
    else parent.insertBefore(node, next);
  }
}

// The view of the step under the pointer or the focus is requested before the step is chosen.
let requested = null;
function viewOf(path, step) {
  const parameters = { run: text(path), at: step, ...(selfLoops && { "self-loops": 1 }) };
  const key = JSON.stringify(parameters);
  if (requested?.key !== key) requested = { key, view: ask("view", parameters) };
  return requested.view;
}

async function show(path, step = path.length - 1) {
  const view = await viewOf(path, step).finally(() => (requested = null));
  const branched = !isPrefix(run, path);
  if (branched && run.length > 1) branches.unshift(run);
  branches = branches.filter((other) => !isPrefix(other, path));
  [run, at, drawn] = [path, view.at, view.drawn];
  titles.set(text(here()), view.title);

  const fragment = `#${text(run)}${at < run.length - 1 ? `@${at}` : ""}`;
  // The browser's Back button returns to the branch that was left.
  if (fragment !== location.hash) history[branched ? "pushState" : "replaceState"](null, "", fragment);
  for (const link of document.querySelectorAll("[data-save]")) {
    link.href = address(`run.${link.dataset.save}`, { run: text(here()) });
  }
  element("previous").ariaDisabled = at === 0;
  element("next").ariaDisabled = at === run.length - 1;

  const hadFocus = document.activeElement.matches(".choice, #self-loops");
  update(diagram, view.canvas);
  update(element("properties"), view.properties);
  update(element("processes"), view.state);
  update(element("messages"), view.messages);
  choices.innerHTML = view.choices;
  choices.querySelector(`[data-step="${run[at + 1]}"]`)?.classList.add("taken");
  showBranches();
  applyFilter();
  applyZoom();
  showRow(at, view.lane, view.title);
  if (hadFocus) (visibleChoices()[0] ?? element("search")).focus();
  const violated = view.violated.length > 0;
  if (!searching) say(view.title + (violated ? `. Violated: ${view.violated.join(", ")}` : ""), violated);
  loadVisibleRows();
}

function titleOf(path, step) {
  const start = text(path.slice(0, step + 1));
  if (!titles.has(start)) {
    titles.set(start, ask("view", { run: start }).then((view) => view.title, () => `Step ${step}`));
  }
  return Promise.resolve(titles.get(start));
}

function showBranches() {
  element("branches").hidden = branches.length === 0;
  const buttons = branches.map((path) => {
    const fork = path.findIndex((choice, index) => choice !== run[index]);
    const more = path.length - 1 - fork;
    const button = document.createElement("button");
    button.className = "choice";
    titleOf(path, fork).then((title) => (button.textContent = more ? `${title}, and ${more} more` : title));
    button.addEventListener("click", () => act(() => show(path)));
    return button;
  });
  element("branches").lastElementChild.replaceChildren(...buttons);
}

// A long diagram is loaded in parts, as it scrolls into view.
let loading = false;
async function loadVisibleRows() {
  const all = [...rows()];
  const first = all.findIndex((row) => row.offsetTop + row.offsetHeight >= diagram.scrollTop);
  const last = all.findLastIndex((row) => row.offsetTop <= diagram.scrollTop + diagram.clientHeight);
  if (loading || first < 0 || (drawn[0] <= first && last <= drawn[1])) return;
  loading = true;
  const before = drawn;
  const part = await ask("diagram", { run: text(run), first, last }).catch((e) => say(e.message, true));
  loading = false;
  if (!part) return;
  if (drawn === before) {
    diagram.querySelector("svg").outerHTML = part.svg;
    drawn = part.drawn;
  }
  loadVisibleRows();
}

async function showFragment() {
  const [path, step] = (location.hash.slice(1) || document.body.dataset.first).split("@");
  try {
    await show(parse(path), step);
  } catch (error) {
    if (!run.length) await show(parse(document.body.dataset.first));
    throw error;
  }
}

// -- choosing a step -------------------------------------------------------------------------

const visibleChoices = () => [...choices.querySelectorAll("[data-step]:not([hidden])")];

// The steps are one stop for the Tab key, and the arrow keys move among them.
function makeTabStop(button) {
  for (const other of choices.querySelectorAll('[data-step][tabindex="0"]')) other.tabIndex = -1;
  if (button) button.tabIndex = 0;
}

// The steps that begin with the query, if there are any, and else those that have all its words.
function matches(query) {
  const words = query.toLowerCase().trim().split(/\s+/);
  const all = [...choices.querySelectorAll("[data-step]")];
  const having = (test) => all.filter((button) => test(button.textContent.toLowerCase()));
  const leading = having((label) => label.startsWith(words.join(" ")));
  return leading.length ? leading : having((label) => words.every((word) => label.includes(word)));
}

function applyFilter() {
  const shown = new Set(matches(filter.value));
  for (const button of choices.querySelectorAll("[data-step]")) button.hidden = !shown.has(button);
  for (const group of choices.querySelectorAll("section")) group.hidden = !group.querySelector(".choice:not([hidden])");
  element("no-match").hidden = !filter.value || shown.size > 0;
  makeTabStop(visibleChoices()[0]);
}

// Continue the run, and keep its later steps if they still follow.
const continued = (path) => [isPrefix(path, run) ? run : path, path.length - 1];
const extend = (path) => show(...continued(path));
const after = (button) => [...here(), Number(button.dataset.step)];

let prefetchTimer;
function prefetch(button) {
  clearTimeout(prefetchTimer);
  prefetchTimer = setTimeout(() => {
    if (!button?.isConnected || waiting || searching) return;
    viewOf(...continued(after(button))).catch(() => (requested = null));
  }, PREFETCH_MILLISECONDS);
}

// `find` runs once earlier actions have ended. A button that they have replaced names no step.
function take(find) {
  filter.value = "";
  act(async () => {
    const button = find();
    if (button?.isConnected) await extend(after(button));
  });
}

function moveFocus(by) {
  const buttons = visibleChoices();
  const index = buttons.indexOf(document.activeElement);
  const button = index < 0 ? buttons.at(by > 0 ? 0 : -1) : buttons[(index + by + buttons.length) % buttons.length];
  makeTabStop(button);
  button?.focus();
}

choices.addEventListener("click", ({ target }) => {
  const button = target.closest("button");
  if (button?.dataset.step) take(() => button);
  else if (button?.dataset.start) act(() => extend([Number(button.dataset.start)]));
  else if (button) act(() => ((selfLoops = !selfLoops), show(run, at)));
});
for (const event of ["pointerover", "focusin"]) {
  choices.addEventListener(event, ({ target }) => prefetch(target.closest("[data-step]")));
}
filter.addEventListener("input", () => {
  applyFilter();
  prefetch(visibleChoices()[0]);
});
filter.addEventListener("keydown", (event) => {
  const query = filter.value.trim();
  if (event.key === "Enter" && query && (waiting || matches(query).length)) {
    take(() => matches(query)[0] ?? say(`No enabled step matches "${query}".`, true));
  }
  if (event.key !== "Escape") return;
  filter.value = "";
  applyFilter();
  (visibleChoices()[0] ?? diagram).focus();
});
addEventListener("keydown", (event) => {
  const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  // The arrows scroll the diagram and the state if these have the focus.
  if (!by || event.target.closest("#diagram, #state, #slider")) return;
  event.preventDefault();
  moveFocus(by);
});

// -- running and searching -------------------------------------------------------------------

function runUntilQuiescent(parameters) {
  act(async () => {
    const result = await ask("quiescent", { run: text(here()), ...parameters });
    await extend(parse(result.run));
    say(result.message, Boolean(element("properties").querySelector(".violated")));
  });
}

function setSearching(value) {
  searching = value;
  element("busy").hidden = !value;
  element("search").textContent = value ? "Cancel the search" : "Find a violation from here";
}

async function followSearch() {
  setSearching(true);
  try {
    let status;
    while ((status = await ask("search")).running) {
      say(status.message);
      await new Promise((resolve) => setTimeout(resolve, POLL_MILLISECONDS));
    }
    await act(async () => {
      requested = null;
      if (status.run) await extend(parse(status.run));
      say(status.message, Boolean(status.run));
      setSearching(false);
    });
  } catch (error) {
    say(error.message, true);
  }
  setSearching(false);
}

function toggleSearch() {
  act(async () => {
    if (searching) return ask("cancel", {}, "POST");
    await ask("search", { run: text(here()) }, "POST");
    followSearch();
  });
}

// A key that is held down, or the slider, can select steps faster than they are shown.
let wanted = null;
function select(step) {
  if (wanted === null) {
    act(() => {
      const target = Math.min(wanted, run.length - 1);
      wanted = null;
      return target !== at && show(run, (at = target));
    });
  }
  wanted = step;
}

onSelect(() => wanted ?? at, select);
Object.assign(shortcuts, {
  "/": () => filter.focus(),
  d: () => runUntilQuiescent({}),
  q: () => runUntilQuiescent({ timers: 1 }),
  f: toggleSearch,
});
for (const [id, key] of Object.entries({ deliver: "d", quiesce: "q", search: "f" })) {
  element(id).addEventListener("click", shortcuts[key]);
}
diagram.addEventListener("scroll", loadVisibleRows);
new ResizeObserver(loadVisibleRows).observe(diagram);
addEventListener("hashchange", () => act(showFragment));
act(showFragment);
// A search survives a reload of the page.
act(async () => void ((await ask("search")).running && followSearch()));
