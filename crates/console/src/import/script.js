// Drives a file import: posts the file once per batch and shows each returned fragment.

/**
 * @param {HTMLFormElement} form
 * @returns {void}
 */
function setUpImport(form) {
  const parts = ["result", "rejects", "stopped", "columns", "options"];
  const [result, rejects, stopped, columns, options] = parts.map((part) =>
    document.getElementById(`import-${part}`),
  );
  const rejectRows = rejects.querySelector("tbody");
  const picker = form.elements.file;

  /** @type {(busy: boolean) => void} */
  const setBusy = (busy) => {
    for (const control of form.elements) control.disabled = busy;
    window.onbeforeunload = busy ? (event) => event.preventDefault() : null;
  };

  /** @type {(response: Response) => Promise<string>} Saves a workbook, or returns the HTML. */
  const receive = async (response) => {
    const download = response.headers.get("content-disposition")?.split('"')[1];
    if (!download) return response.text();
    const href = URL.createObjectURL(await response.blob());
    Object.assign(document.createElement("a"), { href, download }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60_000);
    return "";
  };

  /** @type {(step: string) => Promise<boolean>} Resolves to whether batches remain. */
  const send = async (step) => {
    const body = new FormData(form);
    body.set("step", step);
    if (step === "rejects") {
      const rows = [...rejectRows.rows].map(({ dataset }) => [dataset.line, dataset.reason]);
      body.set("reasons", new Blob([JSON.stringify(Object.fromEntries(rows))]));
    }
    setBusy(true);
    const [ok, text] = await fetch(form.action, { method: "POST", body, redirect: "error" })
      .then(async (response) => [response.ok, await receive(response)])
      .catch(() => [false, ""]);
    setBusy(false);
    stopped.hidden = ok;
    if (!ok) {
      const page = new DOMParser().parseFromString(text, "text/html");
      const cause = page.querySelector(".lead") ?? page.querySelector("h1");
      stopped.querySelector("strong").textContent = cause?.textContent ?? "";
      return false;
    }
    if (text === "") return false;
    result.innerHTML = text;
    const controls = result.querySelector("[data-columns]");
    if (controls) columns.replaceChildren(controls);
    if (result.querySelector("[role=alert]")) options.open = true;
    if (!body.has("done")) rejectRows.replaceChildren();
    rejectRows.append(result.querySelector("template")?.content ?? "");
    rejects.hidden = rejectRows.rows.length === 0;
    return result.querySelector("[data-next]") !== null;
  };

  // A preview or a position is only valid for the file and options that produced it.
  form.addEventListener("input", ({ target }) => {
    if (["file", "sheet"].includes(target.name)) columns.replaceChildren();
    result.replaceChildren();
    rejects.hidden = stopped.hidden = true;
    const tooLarge = picker.files[0]?.size > Number(form.dataset.bytesMax);
    picker.setCustomValidity(tooLarge ? form.dataset.tooLarge : "");
  });

  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    const step = event.submitter.value;
    if (step === "preview") result.replaceChildren();
    while (await send(step));
    result.focus();
  });
}

document.querySelectorAll("form#import").forEach(setUpImport);
