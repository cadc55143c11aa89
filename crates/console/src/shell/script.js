// Enhancements shared by all pages.

/**
 * Gives each cell the heading of its column, so that a phone can show the cells stacked.
 * @returns {void}
 */
function labelCells() {
  for (const table of document.querySelectorAll(".table > table")) {
    const heads = [...(table.tHead?.rows[0].cells ?? [])].map((cell) => cell.textContent);
    for (const cell of table.querySelectorAll("tbody > tr > td:not([data-label], [colspan])")) {
      cell.dataset.label = heads[cell.cellIndex] ?? "";
    }
    table.classList.toggle("stacks", heads.length > 2);
  }
}

/**
 * Lets a phone fold a long menu into one button. That of tabs names the current one.
 * @param {HTMLElement} menu
 * @returns {void}
 */
function foldMenu(menu) {
  if (menu.querySelectorAll("a").length <= 3) return;
  const current = menu.querySelector("nav.tabs [aria-current]")?.textContent;
  const textContent = current ?? menu.ariaLabel;
  const button = document.createElement("button");
  const ariaLabel = current ? `${menu.ariaLabel}: ${current}` : null;
  Object.assign(button, { type: "button", className: "fold", textContent, ariaLabel, ariaExpanded: false });
  button.addEventListener("click", () => (button.ariaExpanded = button.ariaExpanded !== "true"));
  menu.prepend(button);
}

/**
 * Replaces an element with its latest version for as long as it has `data-refresh`. It is marked
 * while the server does not respond, so that old figures do not pass for live ones.
 * @param {HTMLElement} element
 * @returns {Promise<void>}
 */
async function keepFresh(element) {
  while (element.dataset.refresh) {
    await new Promise((resolve) => setTimeout(resolve, Number(element.dataset.refresh)));
    if (document.hidden) continue;
    const options = { headers: { "x-banyan-poll": "1" }, signal: AbortSignal.timeout(15000) };
    const text = await fetch(location.href, options)
      .then((response) => response.text())
      .catch(() => "");
    const latest = new DOMParser().parseFromString(text, "text/html").getElementById(element.id);
    if (!latest) {
      element.dataset.offline = document.body.dataset.offlineText;
      continue;
    }
    const focusable = "a, button, summary, [tabindex]";
    const focused = [...element.querySelectorAll(focusable)].indexOf(document.activeElement);
    element.replaceWith(latest);
    latest.querySelectorAll(focusable)[focused]?.focus({ preventScroll: true });
    element = latest;
  }
}

document.querySelectorAll("[data-refresh]").forEach(keepFresh);
document.querySelectorAll("nav.primary, nav.tabs").forEach(foldMenu);
labelCells();
new MutationObserver(labelCells).observe(document.body, { childList: true, subtree: true });

document.addEventListener("click", ({ target }) => target.closest("[data-print]") && print());
