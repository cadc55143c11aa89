// Keeps drafts while they are typed, and watches the session. Nothing is stored in the browser.

let isLeaving = false;

/**
 * @param {HTMLFormElement} form
 * @returns {void}
 */
function keepDraft(form) {
  const read = () => new URLSearchParams(new FormData(form)).toString();
  let [kept, queue, timer, submitting] = [read(), Promise.resolve(true), 0, ""];

  /** @type {(isRetry?: boolean) => Promise<boolean>} Resolves to whether the server is there. */
  const send = async (isRetry) => {
    const body = read();
    const { status } = await fetch(form.dataset.draft, {
      method: "POST",
      body: new URLSearchParams(body),
      headers: isRetry ? { "x-banyan-poll": "1" } : {},
      keepalive: body.length < 30000,
    }).catch(() => ({ status: 503 }));
    const failure = status >= 500 || status === 429 ? "offline" : "refused";
    const state = { 204: "kept", 401: "signed-out" }[status] ?? failure;
    for (const note of form.querySelectorAll("[data-draft-state]")) {
      note.hidden = note.dataset.draftState !== state || (state === "kept" && body !== read());
    }
    if (state === "kept") kept = body;
    if (state === "offline") timer ||= setTimeout(save, 5000, true);
    return state === "kept" || state === "refused";
  };
  /** @type {typeof send} One request at a time, so that an older one cannot win. */
  const save = (isRetry) => {
    clearTimeout(timer);
    timer = 0;
    return (queue = queue.then(() => send(isRetry)));
  };

  for (const type of ["input", "change"]) {
    form.addEventListener(type, () => {
      if (read() === kept) return;
      form.querySelector("[data-draft-state=kept]")?.setAttribute("hidden", "");
      timer ||= setTimeout(() => queue.then(() => timer && save()), 400);
    });
  }
  // The page may hold the only copy, so it is not left until the server has answered.
  form.addEventListener("submit", async (event) => {
    if (submitting === "now") return;
    event.preventDefault();
    const unresolved = form.querySelector("[role=combobox]:invalid");
    if (submitting || (unresolved?.offsetParent && !unresolved.reportValidity())) return;
    submitting = "soon";
    if (await save()) {
      [submitting, kept] = ["now", read()];
      form.requestSubmit(event.submitter);
    }
    submitting = "";
  });
  document.addEventListener("click", async (event) => {
    const link = event.target.closest("a[href]:not([target], [href^='#'])");
    if (!link || event.ctrlKey || event.metaKey || read() === kept) return;
    event.preventDefault();
    await save();
    location.assign(link.href);
  });
  addEventListener("beforeunload", (event) => {
    if (isLeaving || read() === kept) return;
    send();
    event.preventDefault();
  });
}

/**
 * Removes all personal data from the screen, and asks the server for the page again.
 * @returns {void}
 */
function leavePage() {
  isLeaving = true;
  window.onbeforeunload = null;
  document.body.replaceChildren();
  location.replace(location.pathname + location.search);
}

/**
 * Warns before the session ends. It asks the server first, since another tab may be in use.
 * @param {HTMLDialogElement} dialog
 * @returns {Promise<void>}
 */
async function watchSession(dialog) {
  let [ends, warning, asked] = [Infinity, 0, 0];
  /** @type {(method: "GET" | "POST") => Promise<boolean>} Resolves to whether there is a limit. */
  const ask = async (method) => {
    const headers = method === "GET" ? { "x-banyan-poll": "1" } : {};
    const options = { method, headers, signal: AbortSignal.timeout(5000) };
    const response = await fetch("/console/session", options).catch(() => null);
    const left = response?.status === 200 && Number(await response.text().catch(() => ""));
    asked = Date.now();
    if (left) {
      if (ends === Infinity || method === "POST") warning = Math.min(120000, left / 2);
      ends = asked + left;
    } else if (response?.status === 401 && ends === Infinity) ends = 0;
    return response?.status !== 204;
  };
  let staying = Promise.resolve(true);
  const stay = () => {
    staying = ask("POST");
    dialog.close();
  };
  dialog.addEventListener("cancel", stay);
  dialog.querySelector("button").addEventListener("click", stay);
  // The wall clock is read every second, because timers stop while a computer sleeps.
  for (; ; await new Promise((resolve) => setTimeout(resolve, 1000))) {
    const isNear = ends === Infinity || ends - Date.now() <= warning;
    const isDue = isNear && (Date.now() - asked > 5000 || Date.now() >= ends);
    if (isDue && !(await ask("GET"))) return;
    await staying;
    const left = ends - Date.now();
    if (left <= 0) return leavePage();
    if (left > warning) dialog.close();
    else {
      dialog.querySelector("[role=timer]").textContent = new Date(left).toISOString().slice(15, 19);
      if (!dialog.open) dialog.showModal();
    }
  }
}

document.querySelectorAll("form[data-draft]").forEach(keepDraft);
document.querySelectorAll("dialog#timeout").forEach(watchSession);

// Signing out clears the other tabs too, and Back never shows a page from the browser's memory.
const signOuts = new BroadcastChannel("sign-out");
if (location.pathname === "/console/signed-out") signOuts.postMessage("");
if (document.getElementById("timeout")) {
  signOuts.onmessage = leavePage;
  addEventListener("pageshow", (event) => event.persisted && leavePage());
}
