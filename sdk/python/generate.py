"""Writes the library's types, methods and refusals from docs/openapi.json. With --check it only compares."""

import json
import keyword
import re
import sys
import textwrap
from pathlib import Path
from typing import Any

Schema = dict[str, Any]

HERE = Path(__file__).resolve().parent
API: Schema = json.loads((HERE / "../../docs/openapi.json").read_text(encoding="utf-8"))
SCHEMAS: Schema = API["components"]["schemas"]
APPLIED: Schema = SCHEMAS["Applied"]
NOTICE = "# Generated from docs/openapi.json by `make sdk-types`. Do not edit.\n"
BATCH = "/v1/batch"  # the library uses it by itself
# These routes had no pages when they were released, so their methods keep what they return. One joins all pages.
# The other returns the first, and a second method lists all.
JOINED, FIRST_PAGE, ALL_PAGES = "find", "get_refusals", "listRefusals"
# The list of accounts has a second method, which only counts.
LISTED, COUNTED, PREVIEW = "list_accounts", "count_accounts", "preview"
SECOND_METHODS = {FIRST_PAGE: [ALL_PAGES], LISTED: [COUNTED]}
# In a query, each label is a parameter label=KEY=VALUE.
LABELS = {"type": "object", "additionalProperties": {"type": "string"}}
SCALARS = {"string": "str", "integer": "int", "boolean": "bool", "object": "dict[str, Any]", None: "Any"}
CHANGE = {
    "id": {"type": "string", "description": "Names the change, which takes effect once. Default: a new UUIDv7."},
    "retry_refused": {"type": "boolean", "description": "If this id was refused before, make another attempt."},
}


def snake(name: str) -> str:
    return re.sub(r"(?<!^)[A-Z]", r"_\g<0>", name).lower()


def pascal(name: str) -> str:
    return snake(name).title().replace("_", "")


def identifier(name: str) -> str:
    return name + "_" if keyword.iskeyword(name) else name


def docstring(text: str | None, indent: str = "    ") -> str:
    if not text:
        return ""
    text = text.replace("\\", "\\\\").removesuffix('"') + ('".' if text.endswith('"') else "")
    return textwrap.fill(f'"""{text}"""', 120, initial_indent=indent, subsequent_indent=indent) + "\n"


def resolve(schema: Schema) -> Schema:
    found: Schema = SCHEMAS[schema["$ref"].rpartition("/")[2]] if "$ref" in schema else schema
    return found


def is_labels(schema: Schema) -> bool:
    return schema.get("additionalProperties") == LABELS["additionalProperties"]


class Classes:
    """The classes of one module: those of answers, or those of requests."""

    def __init__(self, base: str, amount: str, duration: str, time: str) -> None:
        self.base, self.amount, self.duration, self.time = base, amount, duration, time
        self.of_answers = base == "Record"
        self.code: dict[str, str] = {}

    def hint(self, schema: Schema, name: str) -> str:
        """Returns the type of a schema. If that needs a class, it defines one with this name."""
        description, kind = schema.get("description", ""), schema.get("type")
        if "$ref" in schema:
            return self.hint(resolve(schema), schema["$ref"].rpartition("/")[2])
        if choices := schema.get("oneOf") or schema.get("anyOf"):
            return " | ".join(self.hint(choice, name) for choice in choices)
        if isinstance(kind, list):
            return " | ".join(SCALARS[one] for one in kind)
        if kind == "array":
            return f"{'list' if self.of_answers else 'Sequence'}[{self.hint(schema['items'], name.removesuffix('s'))}]"
        if "properties" in schema:
            return self.define(name, schema)
        if is_labels(schema):
            return f"{'dict' if self.of_answers else 'Mapping'}[str, str]"
        if "enum" in schema:
            return f"Literal{json.dumps(schema['enum'])}"
        if schema.get("format") == "date-time":
            return self.time
        if "in minor units: a whole number" in description:
            return "int"
        if "A decimal of the ledger" in description:
            return self.amount
        if "Text with a unit" in description:
            return self.duration
        return SCALARS[kind]

    def define(self, name: str, schema: Schema) -> str:
        if name not in self.code:
            base, fields = self.base, schema["properties"]
            if name != "Applied" and fields == APPLIED["properties"]:  # it differs only in what is always there
                base = self.define("Applied", APPLIED)
                fields = {field: fields[field] for field in schema["required"] if field not in APPLIED["required"]}
            code = f"class {name}({base}):\n{docstring(schema.get('description', name + '.'))}\n"
            for field, about in fields.items():
                hint = self.hint(about, name + pascal(field))
                if self.of_answers and field not in schema.get("required", []) and not is_labels(about):
                    hint += " | None"
                code += f"    {identifier(field)}: {hint}\n{docstring(about.get('description'))}"
            self.code[name] = code.rstrip() + "\n"
        return name


answers = Classes("Record", "Decimal", "timedelta", "datetime")
requests = Classes("TypedDict, total=False", "Amount", "Duration", "Time")


def qualified(hint: str, classes: Classes, module: str) -> str:
    return re.sub(r"\w+", lambda word: f"{module}.{word[0]}" if word[0] in classes.code else word[0], hint)


class Method:
    """One route, as a method of the clients."""

    def __init__(self, verb: str, path: str, operation: Schema) -> None:
        self.name, self.summary = snake(operation["operationId"]), operation["summary"]
        parameters = operation.get("parameters", [])
        headers = {p["name"] for p in parameters if p["in"] == "header"}
        body = resolve(
            operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
        )
        fields = {p["name"]: p["schema"] for p in parameters if p["in"] != "header"} | body.get("properties", {})
        required = [p["name"] for p in parameters if p.get("required") and p["in"] != "header"]
        required += body.get("required", [])
        if fields.pop("label", None):
            fields["labels"] = LABELS | {"description": "The account has all of these labels."}
        self.fixed = ""

        self.route = [json.dumps(self.name), json.dumps(verb.upper()), json.dumps(path)]
        self.read_answer(operation["responses"]["200"]["content"], fields)
        self.positional = {
            field: qualified(requests.hint(fields.pop(field), pascal(field)), requests, "params") for field in required
        }
        if self.name == PREVIEW:
            fields |= CHANGE | {"id": {"type": "string", "description": "It is looked up, but not used up."}}
            self.route.append("previews=True")
        elif "Idempotency-Key" in headers:
            fields["id"] = CHANGE["id"]
            self.route.append("has_id=True")
        if "Idempotency-Attempt" in headers and self.name != PREVIEW:
            fields["retry_refused"] = CHANGE["retry_refused"]
            self.route.append("batched=True")
        options = {"description": f"The options of {self.name}.", "properties": fields}
        self.options = requests.define(pascal(self.name) + "Options", options)

    def read_answer(self, content: Schema, fields: Schema) -> None:
        """Decides what the method returns: a stream, the items of all pages, the only field, or the whole answer."""
        schema = next(form["schema"] for form in content.values() if "$ref" in form.get("schema", {}))
        whole = answers.hint(schema, "")
        parts = {name: part for name, part in resolve(schema)["properties"].items() if name != "state"}
        if self.name == FIRST_PAGE:
            del parts["next_page_token"], fields["page_token"]
            self.summary = f"Returns an account's newest refused operations. {snake(ALL_PAGES)} has all of them."
        elif self.name == JOINED:
            self.summary = "Finds all entries and refusals with an operation id or reference."
        lists = [name for name, part in parts.items() if part.get("type") == "array"]
        self.how, self.result = "call", f"types.{whole}"
        self.route.append(self.result)
        if "application/x-ndjson" in content:
            self.how = "stream"
        elif self.name == JOINED:
            self.route.append("joins_pages=True")
        elif self.name == COUNTED:
            del fields["count"], fields["page_size"], fields["page_token"]
            self.summary, self.result = f"Returns how many accounts {LISTED} would yield.", "int"
            self.fixed = '"count": True, "page_size": 1, '
            self.route.append('field="total"')
        elif any(f"next_{field}" in parts for field in fields):
            item = answers.hint(parts[lists[0]]["items"], whole + pascal(lists[0]).removesuffix("s"))
            self.how, self.result = "pages", f"types.{item}, types.{whole}"
            self.route.append(f'field="{lists[0]}"')
        elif len(parts) == 1:
            [(name, part)] = parts.items()
            self.result = qualified(answers.hint(part, whole + pascal(name)), answers, "types")
            self.route.append(f'field="{name}"')

    def code(self, is_async: bool) -> str:
        prefix = "Async" if is_async else ""
        result = {"call": "{1}", "pages": "{0}Pages[{1}]", "stream": "{0}Iterator[{1}]"}[self.how]
        result = result.format(prefix, self.result)
        awaits = is_async and self.how == "call"
        arguments = "".join(f"{identifier(field)}: {hint}, " for field, hint in self.positional.items())
        given = self.fixed + "".join(f'"{field}": {identifier(field)}, ' for field in self.positional)
        arguments += f"**options: Unpack[params.{self.options}]"
        return (
            f"    {'async ' * awaits}def {self.name}(self, {arguments}) -> {result}:\n"
            f"{docstring(self.summary, ' ' * 8)}"
            f"        return {'await ' * awaits}self._{self.how}({self.name.upper()}, {{{given}**options}})\n"
        )


def module(about: str, imports: dict[str, str], blocks: list[str]) -> str:
    """Returns a module's text. It imports those of the names that it uses."""
    body = "\n\n".join(blocks)
    words = set(re.findall(r"\w+", re.sub(r'""".*?"""', "", body, flags=re.DOTALL)))
    head = f'{NOTICE}"""{about}"""\n\nfrom __future__ import annotations\n\n'
    for source, names in imports.items():
        if used := [name for name in names.split() if name in words]:
            head += f"from {source} import {', '.join(used)}\n"
    return f"{head}\n\n{body}"


def clients(methods: list[Method]) -> list[str]:
    blocks = [
        "if TYPE_CHECKING:\n    from typing_extensions import Unpack\n",
        "".join(f"{m.name.upper()} = Route({', '.join(m.route)})\n" for m in methods),
    ]
    for prefix in ("", "Async"):
        blocks.append(f"class {prefix}Methods({prefix}Caller):\n" + "\n".join(m.code(bool(prefix)) for m in methods))
    return blocks


def refusals() -> list[str]:
    codes = [code for code in SCHEMAS["Result"]["properties"]["code"]["enum"] if code not in ("applied", "invalid")]
    # Python has an OverflowError of its own.
    names = {code: pascal(code).replace("Overflow", "BalanceOverflow") + "Error" for code in codes}
    classes = [f'class {name}(RefusedError):\n    code = "{code}"\n' for code, name in names.items()]
    return [exports(list(names.values())), *classes]


def exports(names: list[str]) -> str:
    return "__all__ = [\n" + "".join(f'    "{name}",\n' for name in sorted(names)) + "]\n"


def files() -> dict[str, str]:
    methods = [
        Method(verb, path, operation | {"operationId": name})
        for path, verbs in API["paths"].items()
        for verb, operation in verbs.items()
        for name in [operation["operationId"], *SECOND_METHODS.get(snake(operation["operationId"]), [])]
        if path != BATCH
    ]
    for name, schema in SCHEMAS.items():
        if not name.startswith("Batch"):
            answers.hint(schema, name)
    names = ["hold", "meter", "charge", "repeat_charge", "queue_refund", "charge_stats", *(m.name for m in methods)]
    imports = {
        "collections.abc": "AsyncIterator Iterator Mapping Sequence",
        "datetime": "datetime timedelta",
        "decimal": "Decimal",
        "typing": "TYPE_CHECKING Any Literal TypedDict",
    }
    wire = {"._wire": "Amount Duration Record Route Time"}
    callers = {".": "params types", "._caller": "AsyncCaller Caller", "._pages": "AsyncPages Pages"}
    return {
        "types.py": module("The answers of Ballast.", imports | wire, list(answers.code.values())),
        "params.py": module("The fields of requests.", imports | wire, list(requests.code.values())),
        "_methods.py": module("One method for each route.", imports | callers | wire, clients(methods)),
        "_refusals.py": module("One error for each refusal.", {"._errors": "RefusedError"}, refusals()),
        "_functions.py": module(
            "The methods of the default client, as functions.",
            {"._client": "default"},
            [exports(names), "".join(f"{name} = default.{name}\n" for name in names)],
        ),
    }


def main() -> None:
    for name, text in files().items():
        path = HERE / "src/ballast" / name
        if "--check" not in sys.argv:
            path.write_text(text, encoding="utf-8")
        elif path.read_text(encoding="utf-8") != text:
            sys.exit(f"{path} does not match docs/openapi.json. Run: make sdk-types")


if __name__ == "__main__":
    main()
