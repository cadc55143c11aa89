// Refuses a scan that is too large before a phone spends its data on it.
for (const problem of document.querySelectorAll("#scan-problem")) {
  const picker = document.getElementById("scans");
  picker.accept = "image/jpeg,image/png,application/pdf";
  picker.addEventListener("change", () => {
    const isTooLarge = picker.files[0]?.size > Number(problem.dataset.bytesMax);
    problem.textContent = isTooLarge ? problem.dataset.tooLarge : "";
    if (isTooLarge) picker.value = "";
  });
}
