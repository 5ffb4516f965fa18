// Opening a line of the outline selects its first step, and highlights its steps in the diagram.
const episodes = [...document.querySelectorAll("#outline details")];

for (const episode of episodes) {
  episode.querySelector("summary").addEventListener("click", () => {
    // The click has not toggled the line yet.
    const opens = !episode.open;
    const first = Number(episode.dataset.first);
    const last = Number(episode.dataset.last);
    rows().forEach((row, step) => row.classList.toggle("episode", opens && first <= step && step <= last));
    if (!opens) return;
    for (const other of episodes) if (other !== episode) other.open = false;
    rows()[first].click();
    // The list of steps then takes room from the diagram.
    requestAnimationFrame(() => {
      const left = diagram.scrollLeft;
      rows()[first].scrollIntoView({ block: "start" });
      diagram.scrollLeft = left;
      episode.scrollIntoView({ block: "nearest" });
    });
  });
}

// The page opens at the last step. Show as much of the final table below it as there is room for.
if (!location.hash) diagram.scrollTop = [...rows()].at(-1).offsetTop - diagram.clientHeight / 4;
