// Pickers that search by name. Without scripts they are plain lists and boxes.

/** @type {(text: string) => string[]} The words in lower case and without marks. */
const plainWords = (text) =>
  text.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "").replaceAll("đ", "d").match(/\w+/g) ?? [];

/** @type {(tag: string, attributes: Record<string, string>, text?: string) => HTMLElement} */
const newElement = (tag, attributes, text = "") => {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.textContent = text;
  return element;
};

/**
 * The options that fit typed text, best first.
 * @param {HTMLSelectElement} select
 * @param {string} text
 * @returns {HTMLOptionElement[]}
 */
function matchingOptions(select, text) {
  const typed = plainWords(text);
  const ranks = [[], [], [], []];
  for (const option of select.options) {
    if (!option.value) continue;
    const own = plainWords(option.text);
    const all = [...own, ...plainWords(option.parentElement.label ?? "")];
    const tails = own.map((_, at) => own.slice(at).join(""));
    const fits = [
      option.text.toLowerCase() === text.trim().toLowerCase().normalize(),
      tails.includes(typed.join("")),
      tails.some((tail) => tail.startsWith(typed.join(""))),
      typed.every((part) => all.some((word) => word.startsWith(part))),
    ];
    ranks[fits.indexOf(true)]?.push(option);
  }
  return ranks.flat();
}

/**
 * Puts a combo box in front of a list, which still holds the value.
 * @param {HTMLSelectElement} select
 * @param {number} number
 * @returns {void}
 */
function makeSearchable(select, number) {
  const { searchText, noOptionText } = document.body.dataset;
  const label = select.labels[0]?.firstChild?.textContent ?? select.ariaLabel;
  const list = newElement("ul", { id: `options-${number}`, role: "listbox", "aria-label": label, tabindex: "-1" });
  const box = newElement("input", {
    type: "text", role: "combobox", autocomplete: "off", spellcheck: "false",
    placeholder: select.dataset.search || searchText,
    "aria-label": label, "aria-autocomplete": "list", "aria-controls": list.id,
  });
  for (const name of ["id", "aria-describedby", "aria-invalid"]) {
    if (select.hasAttribute(name)) box.setAttribute(name, select.getAttribute(name));
    select.removeAttribute(name);
  }
  const note = newElement("p", { class: "error", role: "status" });
  const frame = newElement("div", { class: "combo" });
  select.replaceWith(frame);
  frame.append(box, list, note, select);
  Object.assign(select, { className: "visually-hidden", tabIndex: -1, ariaHidden: "true" });

  let [shown, active, isTyped] = [[], -1, false];
  const nameOf = (option) => [option.text, option.parentElement.label].filter(Boolean).join(", ");
  const complain = (text) => box.setCustomValidity((note.textContent = text));
  const show = (options, at = -1) => {
    [shown, active] = [options, at];
    const item = (option, index) =>
      newElement("li", { id: `${list.id}-${index}`, role: "option", "aria-selected": index === at }, nameOf(option));
    list.replaceChildren(...options.map(item));
    list.hidden = options.length === 0;
    box.ariaExpanded = !list.hidden;
    box.setAttribute("aria-activedescendant", list.children[at]?.id ?? "");
    list.children[at]?.scrollIntoView({ block: "nearest" });
  };
  const open = () => {
    const options = matchingOptions(select, isTyped ? box.value : "");
    show(options, isTyped && box.value ? 0 : options.indexOf(select.selectedOptions[0]));
    complain(isTyped && box.value && options.length === 0 ? noOptionText : "");
  };
  const reset = () => {
    box.value = select.value ? nameOf(select.selectedOptions[0]) : "";
    isTyped = false;
    complain(select.options[0]?.text === select.dataset.failed ? (select.dataset.failed ?? "") : "");
    show([]);
  };
  const choose = (value) => {
    if (value === select.value && !select.dataset.retry) return reset();
    select.value = value;
    select.dispatchEvent(new Event("change", { bubbles: true }));
  };
  // Text that fits several names is never resolved by guessing.
  const settle = () => {
    if (!isTyped) return show([]);
    if (!box.value.trim()) return choose("");
    const typed = plainWords(box.value).join("");
    const exact = shown.filter((option) => plainWords(option.text).join("") === typed);
    const only = [shown, exact].find((options) => options.length === 1);
    if (only) return choose(only[0].value);
    show([]);
    complain(noOptionText);
  };

  select.addEventListener("change", reset);
  new MutationObserver(() => (isTyped && box.matches(":focus") ? open() : reset())).observe(select, { childList: true });
  box.addEventListener("input", () => {
    isTyped = true;
    open();
  });
  box.addEventListener("focus", () => box.select());
  box.addEventListener("click", open);
  box.addEventListener("blur", settle);
  box.addEventListener("keydown", (event) => {
    const move = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.isComposing) return;
    if (move && list.hidden) open();
    else if (move) show(shown, Math.max(0, Math.min(active + move, shown.length - 1)));
    else if (event.key === "Escape") reset();
    else if (event.key === "Enter" && shown[active]) choose(shown[active].value);
    else if (event.key === "Enter" && isTyped) settle();
    else return;
    event.preventDefault();
  });
  list.addEventListener("mousedown", (event) => event.preventDefault());
  list.addEventListener("click", (event) => {
    event.preventDefault();
    const option = shown[[...list.children].indexOf(event.target)];
    if (option) choose(option.value);
  });
  reset();
}

/**
 * Loads the wards of the chosen province into its picker.
 * @param {HTMLSelectElement} province
 * @returns {Promise<void>}
 */
async function loadWards(province) {
  const wards = province.closest(".picker").querySelector(".ward select");
  const chosen = province.value;
  wards.replaceChildren(new Option("—", ""));
  if (!/^\d+$/.test(chosen)) return;
  const options = await fetch(`/console/units/${chosen}${province.dataset.province}`, { redirect: "error" })
    .then((response) => (response.ok ? response.text() : null))
    .catch(() => null);
  if (province.value !== chosen) return;
  province.dataset.retry = options ? "" : "yes";
  if (options) wards.innerHTML = options;
  else wards.replaceChildren(new Option(wards.dataset.failed, ""));
}

/**
 * Finds persons by name. It searches only on request, because every result is a logged access.
 * @param {HTMLElement} finder
 * @returns {void}
 */
function setUpFinder(finder) {
  const [box, button, results] = finder.children;
  button.hidden = false;
  button.addEventListener("click", async () => {
    const query = box.value;
    const found = await fetch("/console/find-person", { method: "POST", body: new URLSearchParams({ query }) })
      .then((response) => (response.ok ? response.text() : null))
      .catch(() => null);
    if (box.value !== query) return;
    if (found) results.innerHTML = found;
    else results.replaceChildren(newElement("p", { class: "error" }, finder.dataset.failed));
    results.querySelector("button")?.focus();
  });
  box.addEventListener("input", () => results.replaceChildren());
  box.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || event.isComposing || !/^\p{L}\D[^|<]*$/u.test(box.value)) return;
    event.preventDefault();
    button.click();
  });
  results.addEventListener("click", ({ target }) => {
    const choice = target.closest("button");
    if (!choice) return;
    box.value = choice.value;
    box.dispatchEvent(new Event("input", { bubbles: true }));
    results.append(...choice.childNodes);
    box.focus();
  });
}

document.querySelectorAll("select[data-search]").forEach(makeSearchable);
document.querySelectorAll(".finder").forEach(setUpFinder);
document.addEventListener("change", ({ target }) => {
  if (target.matches("select[data-province]")) loadWards(target);
});

// A link to a field, from the review or the list of errors, puts the cursor in it.
const focusLinkedField = () => {
  const field = document.getElementById(location.hash.slice(1))?.closest(".field");
  field?.closest("details")?.setAttribute("open", "");
  field?.scrollIntoView({ block: "center" });
  (field?.querySelector("input:checked") ?? field?.querySelector("input, select, textarea"))?.focus();
};
for (const type of ["load", "hashchange"]) addEventListener(type, focusLinkedField);
