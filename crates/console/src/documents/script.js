
// Verification: takes the code from a chosen PDF or, on the public page, from the URL's fragment.
for (const form of document.querySelectorAll("form#verify")) {
  const [file, choose] = ["[type=file]", "#choose-pdf"].map((it) => form.querySelector(it));
  // Autofocus would scroll the verdict out of sight.
  if ("scanner" in form.dataset) form.code.focus({ preventScroll: true });
  choose.hidden = false;
  choose.addEventListener("click", () => file.click());
  file.addEventListener("change", async () => {
    const text = await file.files[0].slice(0, 16 << 20).text();
    form.code.value = /\/BanyanCode\s*\(([^)]{1,4096})\)/.exec(text)?.[1] ?? "?";
    file.value = "";
    form.requestSubmit();
  });

  const result = document.getElementById("public-result");
  if (!result) continue;
  const check = async (code) => {
    if (!code) return;
    // Keeps the facts out of the address bar, and the code for a reload.
    history.replaceState({ code }, "", location.pathname + location.search);
    document.getElementById("language").hash = code;
    result.textContent = result.dataset.waiting;
    form.reset();
    scrollTo(0, 0);
    const shown = await fetch("", { method: "POST", body: new URLSearchParams({ code }) })
      .then((response) => response.text())
      .then((text) => new DOMParser().parseFromString(text, "text/html"))
      .then((page) => page.getElementById(result.id).childNodes)
      .catch(() => [result.dataset.failed]);
    // A slow answer must not pass for that of the next document.
    if (history.state?.code === code) result.replaceChildren(...shown);
  };
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    event.stopPropagation();
    check(form.code.value.replace(/\s/g, ""));
  });
  const checkAddress = () => check(location.hash.slice(1) || history.state?.code);
  addEventListener("popstate", checkAddress);
  checkAddress();
}
