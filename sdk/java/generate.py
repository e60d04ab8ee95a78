"""Writes the library's requests, answers, methods and exceptions from docs/openapi.json. --check only compares."""

import html
import json
import re
import sys
import textwrap
from pathlib import Path
from typing import Any

Schema = dict[str, Any]

HERE = Path(__file__).resolve().parent
ROOT = "io.github.ballastdb"
API: Schema = json.loads((HERE / "../../docs/openapi.json").read_text(encoding="utf-8"))
SCHEMAS: Schema = API["components"]["schemas"]
NOTICE = "// Generated from docs/openapi.json by `make sdk-types`. Do not edit.\n"
IMPORTS = f"""com.google.gson.annotations.SerializedName {ROOT}.Model {ROOT}.Params java.math.BigDecimal
    java.math.BigInteger java.time.Duration java.time.Instant java.util.List java.util.Map""".split()
SCALARS = {"string": "String", "integer": "Long", "boolean": "Boolean", "object": "Map<String, String>"}
TEXTS = {"in minor units: a whole": "BigInteger", "A decimal of the": "BigDecimal", "Text with a unit": "Duration"}
PRIMITIVES = {"Long": "long", "Boolean": "boolean"}
# These parameters become fields with another name: the name, the type and the description.
RENAMED = {
    "Idempotency-Key": ("id", "string", "Names the change, which takes effect once. Default: a new UUIDv7."),
    "Idempotency-Attempt": ("retry_refused", "boolean", "If this id was refused before, make another attempt."),
    "label": ("labels", "object", "The account has all of these labels."),
}
ROUTES_OF_KINDS = {"charge": "createCharge", "hold": "createHold", "set_velocity": "setCaps"}
EXCEPTIONS = {
    "Refused": ("Ballast", "The call moved nothing, and a retry gets the same answer. See setRetryRefused."),
    "NotDone": ("Ballast", "Nothing of this call took effect. An earlier call with the same id may have."),
    "UnknownOutcome": ("Ballast", "The change may have taken effect, or may yet. Call again with the same id."),
    "InvalidSignature": ("Ballast", "A webhook is not signed with your secret. Answer 401."),
    "InvalidRequest": ("NotDone", "The request is wrong, and the problem's field says where."),
    "Authentication": ("NotDone", "The token is missing, wrong, expired or revoked."),
    "PermissionDenied": ("NotDone", "The token's role or ledgers do not allow the call."),
    "NotFound": ("NotDone", "What the call names does not exist."),
    "HistoryExpired": ("NotDone", "The entries that the call needs are no longer kept."),
    "Unavailable": ("NotDone", "No member could serve the call in time. It is safe to call again."),
}

classes: dict[str, str] = {}
"""The code of each class, by its full name."""


def pascal(name: str) -> str:
    return re.sub(r"(?:^|_)(.)", lambda start: start[1].upper(), name)


def variable(name: str) -> str:
    return name[0] + pascal(name)[1:] + ("Value" if name in ("final", "default", "class", "new") else "")


def doc(text: str | None) -> str:
    text = re.sub("`(.*?)`", r"<code>\1</code>", html.escape(text or "", quote=False).replace("*/", "*&#47;"))
    return text and "/** " + textwrap.fill(text, 110, subsequent_indent=" * ", break_on_hyphens=False) + " */\n"


def block(head: str, members: list[str]) -> str:
    return head + " {\n" + textwrap.indent("\n\n".join(members), "  ") + "\n}"


def type_of(schema: Schema, name: str = "") -> str:
    """Returns the type of a schema. For an object in a request, it defines a class with this name."""
    if "$ref" in schema:
        return model(schema["$ref"].rpartition("/")[2])
    if schema.get("type") == "array":
        return f"List<{type_of(schema['items'], name.removesuffix('s'))}>"
    if "properties" in schema:
        return operation(schema) if "maxProperties" in schema else params(name, schema, "A part of a request.")
    if schema.get("format") == "date-time":
        return "Instant"
    texts = [java for words, java in TEXTS.items() if words in schema.get("description", "")]
    return texts[0] if texts else SCALARS[schema.get("type", "string")]


def model(name: str) -> str:
    schema, fields, getters = SCHEMAS[name], [], []
    for field, about in schema["properties"].items():
        java = type_of(about)
        if field in schema.get("required", []) or java == "Boolean":
            java = PRIMITIVES.get(java, java)
        empty = f" = {java.partition('<')[0]}.of()" if "<" in java else ""
        fields.append(f'@SerializedName("{field}") private {java} {variable(field)}{empty};')
        getters.append(f"{describe(about)}public {java} get{pascal(field)}() {{ return {variable(field)}; }}")
    head = f"{describe(schema)}public final class {name} extends Model"
    classes[f"{ROOT}.model.{name}"] = block(head, ["\n".join(fields), *getters])
    return name


def describe(schema: Schema) -> str:
    values = ", ".join(schema.get("items", schema).get("enum", []))
    return doc(schema.get("description", "") + (values and f" Known values: {values}."))


def arguments(schema: Schema) -> str:
    types = {field: type_of(schema["properties"][field], field) for field in schema.get("required", [])}
    return ", ".join(f"{PRIMITIVES.get(java, java)} {variable(field)}" for field, java in types.items())


def params(name: str, schema: Schema, summary: str) -> str:
    name, getters, setters = pascal(name) + "Params", [], []
    for field, about in schema["properties"].items():
        java = type_of(about, field)
        getters.append(f'public {java} get{pascal(field)}() {{ return get("{field}"); }}')
        setter = f"{describe(about)}public Builder set{pascal(field)}"
        setters.append(f'{setter}({PRIMITIVES.get(java, java)} value) {{ return set("{field}", value); }}')
        if "oneOf" in about:  # a code has a name and a number
            setters.append(f'{setter}(long value) {{ return set("{field}", Long.toString(value)); }}')
    required = "".join(f".set{pascal(field)}({variable(field)})" for field in schema.get("required", []))
    builder = ["private Builder() {}", *setters, f"public {name} build() {{ return new {name}(fields()); }}"]
    members = [
        f"private {name}(Map<String, Object> fields) {{ super(fields); }}",
        f"public static Builder builder({arguments(schema)}) {{ return new Builder(){required}; }}",
        "public Builder toBuilder() { return copyTo(new Builder()); }",
        "\n".join(getters),
        block("public static final class Builder extends Params.Builder<Builder>", builder),
    ]
    code = block(f"{doc(summary)}public final class {name} extends Params", members)
    assert classes.setdefault(f"{ROOT}.param.{name}", code) == code, f"Two requests have the name {name}."
    return name


def operation(schema: Schema) -> str:
    members = ["private Operation(String kind, Params params) { super(Map.of(kind, params)); }"] + [
        f"public static Operation {variable(kind)}({pascal(ROUTES_OF_KINDS.get(kind, kind))}Params params) "
        f'{{ return new Operation("{kind}", params); }}'
        for kind in schema["properties"]
    ]
    about = doc("One operation of a batch, a group or a preview. It has an id of its own only in a batch.")
    classes[f"{ROOT}.param.Operation"] = block(about + "public final class Operation extends Params", members)
    define_lookups(list(schema["properties"]))
    return "Operation"


def define_lookups(kinds: list[str]) -> None:
    """Defines what a batch must know about each kind of operation."""
    paths = {route["operationId"]: path for path, verbs in API["paths"].items() for route in verbs.values()}
    routes, copies = "", ""
    for kind in kinds:
        name = ROUTES_OF_KINDS.get(kind, variable(kind))
        test = f"if (params instanceof {pascal(name)}Params"
        routes += f'{test}) return new Route("{name}", Route.Kind.OPERATION, "{paths[name]}");\n'
        copies += f"{test} p) return Operation.{variable(kind)}(p.toBuilder().setId(id).build());\n"
    otherwise = "throw new AssertionError(params);"
    members = [
        block("static Route routeOf(Params params)", [routes + otherwise]),
        block("static Operation withId(Params params, String id)", [copies + otherwise]),
    ]
    classes[f"{ROOT}.Operations"] = block("final class Operations", members)


def methods(verb: str, path: str, route: Schema) -> str:
    name, parameters = route["operationId"], route.get("parameters", [])
    body = route["requestBody"]["content"]["application/json"]["schema"] if "requestBody" in route else {}
    fields = {p["name"]: p["schema"] for p in parameters} | body.get("properties", {})
    for old, (new, kind, text) in RENAMED.items():
        if fields.pop(old, None):
            fields[new] = {"type": kind, "description": text}
    required = [p["name"] for p in parameters if p.get("required") and p["in"] != "header"] + body.get("required", [])
    request = {"properties": fields, "required": required}
    taken = params(name, request, f"The request of `{name}`.")
    kind = "OPERATION" if "retry_refused" in fields else "KEYED" if "id" in fields else "REPEATABLE"
    kind = "READ" if verb == "get" else "PREVIEW" if name == "preview" else kind
    result, call = call_of(route, f'new Route("{name}", Route.Kind.{kind}, "{path}"), params')
    head = f"{doc(route['summary'])}public {result} {name}"
    short = f"return {name}({taken}.builder({', '.join(map(variable, required))}).build());"
    return block(f"{head}({taken} params)", [call]) + "\n\n" + block(f"{head}({arguments(request)})", [short])


def call_of(route: Schema, request: str) -> tuple[str, str]:
    """Returns a method's type and body: the feed, all pages, the answer's only field, or the whole answer."""
    answer = type_of(next(iter(route["responses"]["200"]["content"].values()))["schema"])
    parts = {pascal(name): type_of(part) for name, part in SCHEMAS[answer]["properties"].items() if name != "state"}
    if route["operationId"] == "watch":
        return "Feed", f"return new Feed(transport, {request});"
    request += f".fields(), {answer}.class"
    if route["operationId"] == "find":
        return answer, f"return Pages.join(transport, {request});"
    if parts.keys() & {"NextPageToken", "NextBeforeSequence"}:
        name, item = next((name, java[5:-1]) for name, java in parts.items() if java.startswith("List<"))
        return f"Pages<{item}, {answer}>", f"return new Pages<>(transport, {request}, {answer}::get{name});"
    if len(parts) == 1:
        [(name, java)] = parts.items()
        return java, f"return transport.call({request}).get{name}();"
    return answer, f"return transport.call({request});"


def define_all() -> None:
    members = ["final Transport transport;", "Routes(Transport transport) { this.transport = transport; }"]
    for path, verbs in API["paths"].items():
        members += [methods(verb, path, route) for verb, route in verbs.items() if path != "/v1/batch"]
    classes[f"{ROOT}.Routes"] = block(doc("Has the methods of each route.") + "public abstract class Routes", members)
    model("Problem")
    model("WebhookEvent")
    codes = [code for code in SCHEMAS["Result"]["properties"]["code"]["enum"] if code not in ("applied", "invalid")]
    names = {code: pascal(code).replace("Overflow", "BalanceOverflow") for code in codes}  # as in Python
    refusals = {name: ("Refused", f"Refused as `{code}`.") for code, name in names.items()}
    for name, (base, text) in (EXCEPTIONS | refusals).items():
        head = f"{doc(text)}public class {name}Exception extends {base}Exception"
        constructor = f"public {name}Exception(Problem problem, Throwable cause) {{ super(problem, cause); }}"
        classes[f"{ROOT}.exception.{name}Exception"] = block(head, [constructor])
    cases = "".join(f'case "{code}" -> new {name}Exception(problem, null);\n' for code, name in names.items())
    switch = block("return switch (problem.getCode())", [cases + "default -> otherwise;"]) + ";"
    lookup = block("static BallastException of(Problem problem, BallastException otherwise)", [switch])
    classes[f"{ROOT}.Refusals"] = block("final class Refusals", [lookup])


def source(name: str) -> str:
    package = name.rpartition(".")[0]
    words = set(re.findall(r"\w+", re.sub(r"/\*.*?\*/", "", classes[name], flags=re.DOTALL)))
    known = [full.rpartition(".") for full in sorted([*IMPORTS, *classes, f"{ROOT}.exception.BallastException"])]
    imports = "".join(f"import {home}.{short};\n" for home, _, short in known if short in words and home != package)
    return f"{NOTICE}package {package};\n\n{imports}\n{classes[name]}\n"


def main() -> None:
    define_all()
    folder = HERE / "src/main/java"
    wanted = {folder / f"{name.replace('.', '/')}.java": source(name) for name in classes}
    found = {path: text for path in folder.rglob("*.java") if (text := path.read_text("utf-8")).startswith(NOTICE)}
    if "--check" in sys.argv and found != wanted:
        sys.exit(f"{folder} does not match docs/openapi.json. Run: make sdk-types")
    for path in found.keys() - wanted.keys():
        path.unlink()
    for path, text in wanted.items() - found.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, "utf-8")


if __name__ == "__main__":
    main()
