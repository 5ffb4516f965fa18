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
      diagram.scrollTop = rows()[first].offsetTop - CLEARANCE.top;
      episode.scrollIntoView({ block: "nearest" });
    });
  });
}

// The outline may be too long to show the line of the step at which the page opens.
episodes.find((episode) => current <= episode.dataset.last)?.scrollIntoView({ block: "nearest" });
