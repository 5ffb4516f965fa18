// The diagram of the trace page and of the explorer: zoom, the selected row, and shortcuts.
const element = (id) => document.getElementById(id);
const diagram = element("diagram");
const slider = element("slider");
const PIXELS_PER_POINT = 4 / 3;
const ZOOM = { step: 1.25, least: 0.1, most: 4 };
// The pixels that a lane and its text take on each side of the lifeline.
const LANE = { left: 20, right: 280 };
// A factor of the diagram's natural size, or null to fit it to the width.
let zoom = null;
// Fitting stops at this factor, until the user asks for it.
let leastFit = 0;
// The name of the field whose changes are highlighted.
let chosenField = null;

const rows = () => diagram.querySelectorAll(".row");
const fields = () => [...document.querySelectorAll("section:not([hidden]) .field")];
const naturalWidth = () => element("canvas").dataset.width * PIXELS_PER_POINT;
const scale = () => element("canvas").getBoundingClientRect().width / naturalWidth();

function applyZoom() {
  const canvas = element("canvas");
  if (!canvas) return;
  canvas.style.width = zoom ? `${zoom * naturalWidth()}px` : "";
  canvas.style.maxWidth = zoom ? "none" : `${naturalWidth()}px`;
  canvas.style.minWidth = `${leastFit * naturalWidth()}px`;
  element("fit").setAttribute("aria-pressed", !zoom && diagram.scrollWidth <= diagram.clientWidth);
  element("zoom").textContent = `${Math.round(100 * scale())}%`;
  showLanes();
}

function showLanes() {
  if (!element("canvas")) return;
  element("lanes").hidden = diagram.scrollTop <= rows()[0].offsetTop;
}

// Zoom around the middle of the visible part.
function setZoom(factor) {
  const before = scale();
  const x = diagram.scrollLeft + diagram.clientWidth / 2;
  const y = diagram.scrollTop + diagram.clientHeight / 2;
  zoom = factor && Math.max(ZOOM.least, Math.min(factor, ZOOM.most));
  leastFit = 0;
  applyZoom();
  const ratio = scale() / before;
  const top = diagram.scrollTop && y * ratio - diagram.clientHeight / 2;
  diagram.scrollTo(x * ratio - diagram.clientWidth / 2, top);
}

// Mark a row, and scroll to it and to the lane of its process.
function showRow(step, lane, title) {
  const all = rows();
  diagram.querySelector(".row.current")?.classList.remove("current");
  all[step].classList.add("current");
  slider.max = all.length - 1;
  slider.value = step;
  slider.setAttribute("aria-valuetext", title);
  element("position").textContent = `${step} of ${all.length - 1}`;
  const left = diagram.scrollLeft;
  all[step].scrollIntoView({ block: "nearest" });
  const header = [...element("lanes").children].find((name) => name.textContent === lane);
  const x = header && (header.style.getPropertyValue("--x") / 100) * diagram.scrollWidth;
  const inView = x >= left + LANE.left && x + LANE.right * scale() <= left + diagram.clientWidth;
  diagram.scrollLeft = header && !inView ? x - diagram.clientWidth / 3 : left;
  showLanes();
  showWrites();
}

// Highlight the steps that changed the chosen field, and offer a button for each.
function showWrites() {
  // The fields are one stop for the Tab key, and the arrow keys move among them.
  fields().forEach((button, index) => {
    button.setAttribute("aria-pressed", button.textContent === chosenField);
    button.tabIndex = index ? -1 : 0;
  });
  const buttons = [];
  rows().forEach((row, step) => {
    const writes = chosenField !== null && JSON.parse(row.dataset.fields).includes(chosenField);
    row.classList.toggle("writes", writes);
    if (!writes) return;
    const button = document.createElement("button");
    button.textContent = step;
    button.addEventListener("click", () => row.click());
    buttons.push(button);
  });
  let words = "Choose a field to see the steps that changed it.";
  if (chosenField !== null) words = buttons.length ? `Steps that changed ${chosenField}: ` : `No step changed ${chosenField}.`;
  element("writes").replaceChildren(words, ...buttons);
  element("writes").hidden = false;
}

function togglePanel() {
  element("state").hidden = !element("state").hidden;
  element("panel").setAttribute("aria-pressed", !element("state").hidden);
  applyZoom();
}

// Actions by key. A page adds its own.
const shortcuts = {
  "+": () => setZoom(scale() * ZOOM.step),
  "=": () => setZoom(scale() * ZOOM.step),
  "-": () => setZoom(scale() / ZOOM.step),
  0: () => setZoom(null),
  s: togglePanel,
};

// Call `select(step)` when the user picks a step. `current()` is the selected one.
function onSelect(current, select) {
  const move = (target) => () => select(Math.max(0, Math.min(target(), rows().length - 1)));
  Object.assign(shortcuts, {
    ArrowLeft: move(() => current() - 1),
    ArrowRight: move(() => current() + 1),
    Home: move(() => 0),
    End: move(() => Infinity),
  });
  element("previous").addEventListener("click", shortcuts.ArrowLeft);
  element("next").addEventListener("click", shortcuts.ArrowRight);
  slider.addEventListener("input", () => select(slider.valueAsNumber));
  diagram.addEventListener("click", ({ target }) => {
    if (target.matches(".row")) select([...rows()].indexOf(target));
  });
}

addEventListener("keydown", (event) => {
  const action = shortcuts[event.key];
  if (!action || event.altKey || event.ctrlKey || event.metaKey) return;
  if (event.target.matches("[type=search]") || (event.shiftKey && event.key.length > 1)) return;
  event.preventDefault();
  action();
});
for (const [id, key] of Object.entries({ "zoom-in": "+", "zoom-out": "-", fit: "0", panel: "s" })) {
  element(id).addEventListener("click", shortcuts[key]);
}
element("state").addEventListener("click", ({ target }) => {
  if (!target.matches(".field")) return;
  chosenField = chosenField === target.textContent ? null : target.textContent;
  showWrites();
});
element("state").addEventListener("keydown", (event) => {
  const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!by || !event.target.matches(".field")) return;
  event.preventDefault();
  fields()[fields().indexOf(event.target) + by]?.focus();
});
diagram.addEventListener("scroll", showLanes);
addEventListener("resize", applyZoom);
