"""Writes the frozen program of a release from rustdoc's JSON. See README.md.

Usage: freeze_api.py JSON_DIRECTORY NEW_PROGRAM_DIRECTORY
"""

import json
import re
import sys
import textwrap
from collections import defaultdict, deque
from pathlib import Path
from typing import Any

Json = Any
HERE = Path(__file__).parent
PRELUDE = {"Option", "Result", "Vec", "String", "Box"}
TRAITS = {
    *("Clone", "Copy", "Debug", "Default", "Display", "Eq", "Error", "FromStr", "Ord"),
    *("PartialEq", "Send", "Serialize", "Sync"),
}


def variant(value: Json) -> tuple[str, Json]:
    """Splits a serialised Rust enum into its tag and content."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def open_types() -> set[tuple[str, str]]:
    """Returns the module and name of each type that the manual lists as open."""
    manual = (HERE / "../../docs/integrate/rust-api.md").read_text()
    rows = (re.findall(r"`([\w:]+)`", line) for line in manual.splitlines() if line[:3] == "| `")
    return {(f"banyan_{module}", name) for module, *names in rows for name in names}


class Crate:
    """The public items of one crate, with every path that leads to each."""

    def __init__(self, file: Path) -> None:
        document = json.loads(file.read_text())
        self.name = file.stem
        self.index = {int(key): it for key, it in document["index"].items()}
        self.origin = {int(key): "::".join(it["path"]) for key, it in document["paths"].items()}
        self.paths: dict[int, list[str]] = defaultdict(list)
        queue = deque([(document["root"], self.name)])
        while queue:
            module, prefix = queue.popleft()
            for key in self.index[module]["inner"]["module"]["items"]:
                name, use = self.index[key]["name"], self.index[key]["inner"].get("use")
                if use:
                    key, name = use["id"], use["name"]
                if "module" in self.index.get(key, {}).get("inner", {}):
                    queue.append((key, prefix if use and use["is_glob"] else f"{prefix}::{name}"))
                elif not (use and use["is_glob"]):
                    self.paths[key].append(f"{prefix}::{name}")


class Writer:
    """States a crate's items in the macros of `api-0.2/mod.rs`."""

    def __init__(self, crate: Crate, public: dict[str, str], earlier: str) -> None:
        self.crate, self.public, self.earlier = crate, public, earlier
        self.open = open_types()
        self.blocks: dict[str, list[str]] = defaultdict(list)
        self.traits: dict[str, list[str]] = defaultdict(list)
        self.owner = "_"

    def type(self, value: Json) -> str:
        """Spells a type. Those of other libraries become `_`."""
        kind, it = variant(value or {"tuple": []})
        match kind:
            case "primitive" if it != "never":
                return str(it)
            case "generic":
                return self.owner
            case "tuple":
                return f"({', '.join(map(self.type, it))}{',' * (len(it) == 1)})"
            case "slice":
                return f"[{self.type(it)}]"
            case "array":
                return f"[{self.type(it['type'])}; {it['len'] if it['len'].isdigit() else '_'}]"
            case "borrowed_ref":
                target = self.type(it["type"])
                return "_" if target == "_" else f"&{'mut ' * it['is_mutable']}{target}"
            case "resolved_path":
                origin = self.crate.origin[it["id"]]
                root, module, *_ = parts = origin.split("::")
                name = self.public.get(origin)
                if root in ("std", "core", "alloc") and "atomic" not in parts:
                    is_plain = parts[-1] in PRELUDE and module not in ("io", "fmt")
                    name = parts[-1] if is_plain else f"std::{module}::{parts[-1]}"
                given = it["args"]["angle_bracketed"]["args"] if it["args"] else []
                spelt = ", ".join(
                    "'_" if "lifetime" in one else self.type(one.get("type", "const"))
                    for one in given
                )
                return "_" if not name else f"{name}<{spelt}>" if spelt else name
        return "_"

    def fields(self, shape: Json) -> tuple[str, bool]:
        """Spells the public fields of a struct or variant, and says if there are others."""
        kind, it = variant(shape)
        keys = it if kind == "tuple" else it["fields"] if it else []
        items = [self.crate.index[key] for key in keys if key is not None]
        spelt = [f"{one['name']}: {self.type(one['inner']['struct_field'])}" for one in items]
        return ", ".join(spelt), None in keys or isinstance(it, dict) and it["has_stripped_fields"]

    def value(self, path: str, item: Json) -> None:
        kind, it = variant(item["inner"])
        short = path.split("::")[-1 if self.owner == "_" else -2 :]
        if re.search(rf"^ +{'::'.join(short)}[:(]", self.earlier, re.MULTILINE):
            return
        if kind in ("constant", "assoc_const"):
            table = it["type"].get("array")
            spelt = self.type((table or it)["type"])
            self.blocks["tables" if table else "items"].append(f"{path}: {spelt};")
        elif kind == "function" and not is_generic(it):
            inputs = ", ".join(self.type(one) for _, one in it["sig"]["inputs"])
            block = "async_calls" if it["header"]["is_async"] else "calls"
            self.blocks[block].append(f"{path}({inputs}) -> {self.type(it['sig']['output'])};")

    def definition(self, paths: list[str], item: Json) -> None:
        kind, it = variant(item["inner"])
        lifetimes = ", ".join("'static" for _ in it["generics"]["params"])
        name = self.owner = f"{paths[0]}<{lifetimes}>" if lifetimes else paths[0]
        traits = set()
        for block in (self.crate.index[key]["inner"]["impl"] for key in it["impls"]):
            if not block["trait"]:
                for member in (self.crate.index[key] for key in block["items"]):
                    self.value(f"{paths[0]}::{member['name']}", member)
            elif not block["blanket_impl"] and not block["is_negative"]:
                traits.add(block["trait"]["path"].split("::")[-1])
        self.traits[" + ".join(sorted(traits & TRAITS)) or "Sized"].append(name)
        is_marked = "non_exhaustive" in item["attrs"]
        is_listed = any(tuple(one.rsplit("::", 1)) in self.open for one in paths)
        if not is_listed and re.search(rf"^ {{8}}{item['name']} {{", self.earlier, re.MULTILINE):
            return
        if kind == "enum":
            cases = [self.crate.index[key] for key in it["variants"]]
            body = ", ".join(
                f"{one['name']} {{ {self.fields(one['inner']['variant']['kind'])[0]} }}"
                for one in cases
                if "non_exhaustive" not in one["attrs"]
            ).replace(" {  }", "")
            macro = "open_enums" if is_marked or is_listed else "closed_enums"
        else:
            body, has_more = self.fields(it["kind"])
            macro = "readable_structs" if is_marked or has_more or is_listed else "closed_structs"
        if body:
            self.blocks[macro].append(f"{name} {{ {body} }}")

    def text(self) -> str:
        names = defaultdict(list)
        for key, paths in self.crate.paths.items():
            for module, name in (one.rsplit("::", 1) for one in paths):
                names[module].append(name)
            item, self.owner = self.crate.index.get(key), "_"
            # The contents of generated types are pinned in pins/protobuf.txt.
            if not item or "v1::" in paths[0]:
                continue
            kind, it = variant(item["inner"])
            if kind not in ("struct", "enum"):
                self.value(paths[0], item)
            elif not is_generic(it):
                self.definition(paths, item)
        self.blocks["paths"] = [f"{at} {{ {', '.join(sorted(it))} }}" for at, it in names.items()]
        self.blocks["implements"] = [f"[{at}] {', '.join(it)};" for at, it in self.traits.items()]
        text = f"//! `{self.crate.name}` as released. Generated and frozen: do not edit.\n"
        text += "\nuse super::*;\n"
        for macro, entries in sorted(self.blocks.items()):
            body = re.sub(r"\bbanyan_", "", " ".join(sorted(entries)))
            lines = textwrap.fill(body, 96, break_long_words=False, break_on_hyphens=False)
            text += f"\n{macro}! {{\n{textwrap.indent(lines, '    ')}\n}}\n" if entries else ""
        return text


def is_generic(item: Json) -> bool:
    return any("lifetime" not in it["kind"] for it in item["generics"]["params"])


def main(source: str, target: str) -> None:
    crates = [Crate(file) for file in sorted(Path(source).glob("banyan_*.json"))]
    public = {
        crate.origin[key]: paths[0]
        for crate in crates
        for key, paths in crate.paths.items()
        if key in crate.index
    }
    for crate in crates:
        name = crate.name.removeprefix("banyan_")
        earlier = "".join(file.read_text() for file in HERE.glob(f"api-0.2/{name}*.rs"))
        Path(target, f"{name}_crate.rs").write_text(Writer(crate, public, earlier).text())


if __name__ == "__main__":
    main(*sys.argv[1:])
