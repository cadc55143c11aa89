
// The image fields of capture and delivery.

/** Puts a file into a field, as if the user had chosen it. */
function assignImage(field, file) {
  const transfer = new DataTransfer();
  transfer.items.add(file);
  field.files = transfer.files;
  field.dispatchEvent(new Event("change", { bubbles: true }));
}

// The browser's own button speaks the browser's language, so the field lies invisibly over ours.
for (const chooser of document.querySelectorAll(".chooser")) {
  chooser.classList.add("styled");
  chooser.addEventListener("change", ({ target: field }) => {
    const output = chooser.querySelector("output");
    if (!field.multiple) {
      output.value = field.files[0]?.name ?? "";
      const reason = field.form.elements.namedItem(`${field.name}.missing`);
      if (reason && output.value) reason.value = "";
      return;
    }
    const unused = [];
    for (const file of field.files) {
      const name = file.name.toLowerCase().replace(/\.\w+$/, "").replace(/[_ ]/g, "-");
      const slot = field.form.elements.namedItem(name);
      if (slot?.type === "file" && slot !== field) assignImage(slot, file);
      else unused.push(file.name);
    }
    output.value = unused.length > 0 ? `${chooser.dataset.unused} ${unused.join(", ")}` : "";
  });
}

// Shows what the server will assume for the fingers that are left blank.
document.querySelector("form:has(.slots) [name=others]")?.addEventListener("change", (event) => {
  const blank = ".slot:has(output:empty):not(:has(.tag)) select";
  for (const reason of document.querySelectorAll(blank)) {
    if (reason.value && reason.value !== reason.dataset.assumed) continue;
    reason.value = reason.dataset.assumed = event.target.value;
  }
});

const camera = document.querySelector(".camera");
if (camera && navigator.mediaDevices) {
  const [video, photo, start, shoot, failure] = camera.querySelectorAll("video, canvas, button, p");
  const showLive = (isLive) => {
    video.hidden = shoot.hidden = !isLive;
    photo.hidden = start.hidden = isLive;
    (isLive ? shoot : start).focus();
  };
  camera.hidden = false;
  start.form.elements.portrait.addEventListener("change", () => (photo.hidden = true));
  start.addEventListener("click", async () => {
    try {
      video.srcObject = await navigator.mediaDevices.getUserMedia({ video: { height: 1080 } });
      await video.play();
      failure.hidden = true;
      showLive(true);
    } catch {
      failure.hidden = false;
    }
  });
  shoot.addEventListener("click", () => {
    [photo.width, photo.height] = [video.videoWidth, video.videoHeight];
    photo.getContext("2d").drawImage(video, 0, 0);
    for (const track of video.srcObject.getTracks()) track.stop();
    const keep = (blob) => {
      assignImage(start.form.elements.portrait, new File([blob], "portrait.jpg"));
      showLive(false);
    };
    photo.toBlob(keep, "image/jpeg", 0.95);
  });
}
