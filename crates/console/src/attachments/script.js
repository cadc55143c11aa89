// Sends the chosen scans one by one and reports on each. Without it, the form sends one file.

/**
 * @param {HTMLFormElement} form
 * @returns {void}
 */
function setUpScans(form) {
  const { file: picker, description } = form.elements;
  const results = document.getElementById("attach-results");
  Object.assign(picker, { multiple: true, accept: "image/jpeg,image/png,application/pdf" });

  /** @type {(response: Response) => Promise<Document>} */
  const parse = async (response) =>
    new DOMParser().parseFromString(await response.text(), "text/html");

  /** @type {(file: File) => Promise<string>} Resolves to the problem, if there is one. */
  const send = async (file) => {
    if (file.size > Number(form.dataset.bytesMax)) return form.dataset.tooLarge;
    const body = new FormData();
    body.set("script", "1");
    body.set("incarnation", form.elements.incarnation.value);
    body.set("description", description.value);
    body.set("file", file, "scan");
    const response = await fetch(form.action, { method: "POST", body, redirect: "error" });
    if (response.status === 204) return "";
    const page = await parse(response);
    const cause = page.querySelector(".lead") ?? page.querySelector("h1");
    return cause?.textContent || form.dataset.failed;
  };

  /** @type {(busy: boolean) => void} */
  const setBusy = (busy) => {
    for (const control of form.elements) control.disabled = busy;
    window.onbeforeunload = busy ? (event) => event.preventDefault() : null;
  };

  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (picker.files.length === 0) return picker.click();
    results.replaceChildren();
    setBusy(true);
    for (const file of picker.files) {
      const line = results.appendChild(document.createElement("p"));
      line.textContent = `${file.name}: ${form.dataset.sending}`;
      const problem = await send(file).catch(() => form.dataset.failed);
      line.className = `notice ${problem ? "bad" : "good"}`;
      line.textContent = `${file.name}: ${problem || form.dataset.done}`;
    }
    if (!results.querySelector(".bad")) form.reset();
    const page = await fetch(location.pathname).then(parse, () => null);
    const list = page?.getElementById("scans");
    if (list) document.getElementById("scans").replaceWith(list);
    setBusy(false);
    picker.focus();
  });
}

document.querySelectorAll("form#attach").forEach(setUpScans);
