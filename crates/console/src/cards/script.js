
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

// The server crops as `object-position` does. A bitmap is already turned by its EXIF orientation.
const cropper = document.querySelector(".cropper");
if (cropper) {
  const [preview, slider] = cropper.querySelectorAll("canvas, input");
  const move = () => (preview.style.objectPosition = `${slider.value}% ${slider.value}%`);
  slider.addEventListener("input", move);
  slider.form.elements.portrait.addEventListener("change", async ({ target: field }) => {
    const [file] = field.files;
    cropper.hidden = true;
    slider.value = slider.defaultValue;
    const photo = file && (await createImageBitmap(file).catch(() => null));
    if (file !== field.files[0]) return;
    document.querySelector("#no-crop").hidden = photo !== null;
    if (!photo) return;
    const scale = Math.min(1, 640 / photo.height);
    [preview.width, preview.height] = [photo.width * scale, photo.height * scale];
    preview.getContext("2d").drawImage(photo, 0, 0, preview.width, preview.height);
    slider.disabled = photo.width * 4 === photo.height * 3;
    photo.close();
    move();
    cropper.hidden = false;
  });
}

const camera = document.querySelector(".camera");
if (camera && navigator.mediaDevices) {
  const [video, start, shoot, failure] = camera.querySelectorAll("video, button, p");
  const showLive = (isLive) => {
    video.hidden = shoot.hidden = !isLive;
    start.hidden = isLive;
    (isLive ? shoot : start).focus();
  };
  camera.hidden = false;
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
    const photo = document.createElement("canvas");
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
