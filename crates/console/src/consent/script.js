/* global leavePage */
// The consent page has no session that could end, so it clears itself when its sign-in does.
if (document.querySelector("form.decision")) {
  setTimeout(leavePage, 600000);
  addEventListener("pageshow", (event) => event.persisted && leavePage());
}
