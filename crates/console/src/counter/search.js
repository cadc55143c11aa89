// The search box.

// The next scan must replace the last query, not extend it.
document.querySelector(".search-box input")?.select();

// A scanner presses Enter after each of the three lines of a machine-readable zone.
document.addEventListener("keydown", (event) => {
  const isPartial = /^IDVNM.{25}(.{30})?$/i.test(event.target.value ?? "");
  if (event.key === "Enter" && isPartial) event.preventDefault();
});

// The verdict on one card must not stay on screen while the next is scanned.
document.querySelector(".quick-search")?.addEventListener("input", () => {
  for (const stale of document.querySelectorAll(".verdict, .holder")) stale.remove();
});
