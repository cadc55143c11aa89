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

/** The kinds of unit, as they are abbreviated before a name. */
const UNIT_KINDS = { tp: "thanh pho", tx: "thi xa", tt: "thi tran", t: "tinh", q: "quan", h: "huyen", p: "phuong", x: "xa" };

/**
 * The words of typed text, and what else they can mean: TP HCM, Q1 or Tỉnh Hà Nam.
 * @param {string} text
 * @returns {string[][]}
 */
function readings(text) {
  const typed = plainWords(text);
  const words = typed.flatMap((word) => /^(tp|[qp](?=\d))(.+)/.exec(word)?.slice(1) ?? word);
  const spell = (word, at) => (at + 1 < words.length && Object.hasOwn(UNIT_KINDS, word) ? UNIT_KINDS[word] : word);
  const full = words.map(spell).join(" ");
  return [typed, plainWords(full), plainWords(full.replace(/^(thanh pho|tinh) /, ""))];
}

/**
 * How well typed words fit a name, from 0 for the whole name to Infinity for not at all.
 * @param {string[]} typed
 * @param {string} name
 * @param {string} above The units above it.
 * @returns {number}
 */
function rankOf(typed, name, above) {
  const [own, joined] = [plainWords(name), typed.join("")];
  const tails = own.map((_, at) => own.slice(at).join(""));
  const all = [...own, ...plainWords(above)];
  const initials = own.map((word) => word[0]).join("");
  const rank = [
    tails[0] === joined,
    tails.includes(joined),
    joined.length > 1 && [initials, initials.replace(/^tp/, "")].includes(joined),
    tails.some((tail) => tail.startsWith(joined)),
    typed.every((part) => all.some((word) => word.startsWith(part))),
  ].indexOf(true);
  return rank < 0 ? Infinity : rank;
}

/**
 * The options that fit typed text, best first. At equal rank an option's own name comes first, then
 * its other names, and then the units that have ended.
 * @param {HTMLSelectElement} select
 * @param {string} text
 * @returns {{ option: HTMLOptionElement, rank: number, alias?: string }[]}
 */
function matchingOptions(select, text) {
  const [all, marked] = [readings(text), text.trim().toLowerCase().normalize()];
  const best = (name, above = "") =>
    Math.min(...all.map((typed) => rankOf(typed, name, above))) - (name.toLowerCase() === marked ? 1 : 0);
  const byRank = (one, other) => one.rank - other.rank;
  const match = (option) => {
    const { former, also = "" } = option.dataset;
    const own = { option, rank: best(former ?? option.text, option.parentElement.label) + (former ? 0.2 : 0) };
    const others = also.split("|").filter(Boolean);
    const found = others.map((alias) => ({ option, alias, rank: best(...alias.split(", ")) + 0.1 }));
    return [own, ...found].filter(({ rank }) => rank < Infinity).sort(byRank).slice(0, 1);
  };
  return [...select.options].filter((option) => option.value).flatMap(match).sort(byRank);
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
    const item = ({ option, alias }, index) => {
      const row = newElement("li", { id: `${list.id}-${index}`, role: "option", "aria-selected": index === at }, nameOf(option));
      if (alias) row.append(newElement("small", {}, `${select.dataset.alias} ${alias}`));
      return row;
    };
    list.replaceChildren(...options.map(item));
    list.hidden = options.length === 0;
    box.ariaExpanded = !list.hidden;
    box.setAttribute("aria-activedescendant", list.children[at]?.id ?? "");
    list.children[at]?.scrollIntoView({ block: "nearest" });
  };
  const open = () => {
    const options = matchingOptions(select, isTyped ? box.value : "");
    show(options, isTyped && box.value ? 0 : options.findIndex(({ option }) => option.selected));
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
    const current = shown.filter(({ option }) => !option.dataset.former);
    const within = (limit) => current.filter(({ rank }) => rank < limit);
    const exact = current.filter(({ rank, alias }) => !alias && rank <= 0);
    const only = [shown, current, exact, within(1), within(3)].find((options) => options.length === 1);
    if (only) return choose(only[0].option.value);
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
    else if (event.key === "Enter" && shown[active]) choose(shown[active].option.value);
    else if (event.key === "Enter" && isTyped) settle();
    else return;
    event.preventDefault();
  });
  list.addEventListener("mousedown", (event) => event.preventDefault());
  list.addEventListener("click", (event) => {
    event.preventDefault();
    const found = shown[[...list.children].indexOf(event.target.closest("li"))];
    if (found) choose(found.option.value);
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
  const options = await fetch(`/console/units/${chosen}?${province.dataset.province}`, { redirect: "error" })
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

/**
 * Adds a button for each of a list's usual choices.
 * @param {HTMLSelectElement} select
 * @returns {void}
 */
function addShortcuts(select) {
  const frame = newElement("div", { class: "shortcuts" });
  select.replaceWith(frame);
  frame.append(select);
  for (const option of select.options) {
    if (!select.dataset.shortcuts.split(" ").includes(option.value)) continue;
    // The keyboard chooses in the list itself.
    const button = newElement("button", { type: "button", class: "button secondary", tabindex: "-1" }, option.text);
    button.addEventListener("click", () => {
      option.selected = true;
      select.dispatchEvent(new Event("change", { bubbles: true }));
    });
    frame.append(button);
  }
}

document.querySelectorAll("select[data-shortcuts]").forEach(addShortcuts);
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

// A form that begins with a text box is ready for typing.
const firstField = document.querySelector("form[data-draft] .field :is(input, select, textarea)");
if (!location.hash && !document.querySelector("[autofocus]") && firstField?.matches("[type=text]:not([role])")) {
  firstField.focus({ preventScroll: true });
}
