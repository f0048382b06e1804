# SPDX-License-Identifier: Apache-2.0
"""Reads and writes records with Python's json and csv, with pyarrow and with DuckDB. oracles.go describes the protocol.

The argument is the directory of the last two. The key "do" of a request names one of the functions in ACTIONS.
"""

import base64
import csv
import datetime
import decimal
import functools
import importlib
import io
import json
import sys
import uuid
from collections.abc import Callable
from typing import Any

UNITS = {"s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}


def plain(value: Any) -> Any:
    """Returns the tree for a value of Python's own types."""
    if isinstance(value, dict):
        return {key: plain(item) for key, item in value.items()}
    if isinstance(value, list):
        return [plain(item) for item in value]
    if value is None or isinstance(value, bool):
        return value
    if isinstance(value, uuid.UUID):
        value = value.bytes
    if isinstance(value, bytes):
        return "b" + value.hex()
    if isinstance(value, float):
        return f"f{value!r}"
    return f"s{value}" if isinstance(value, str) else f"n{value}"


def from_arrow(scalar: Any, letter: str) -> Any:
    """Returns the tree for a value of pyarrow. Times stay numbers, since datetime has neither their range nor their precision."""
    arrow = importlib.import_module("pyarrow")
    kind = scalar.type
    if not scalar.is_valid:
        return None
    if isinstance(kind, arrow.BaseExtensionType):
        return from_arrow(scalar.value, letter)
    if arrow.types.is_map(kind):
        entries = scalar.values
        return {str(key.as_py()): from_arrow(value, letter) for key, value in zip(entries.field(0), entries.field(1), strict=True)}
    if arrow.types.is_list(kind) or arrow.types.is_large_list(kind):
        return [from_arrow(item, letter) for item in scalar.values]
    if arrow.types.is_struct(kind):
        return {field.name: from_arrow(scalar[i], letter) for i, field in enumerate(kind)}
    if arrow.types.is_date32(kind):
        return f"d{scalar.value}"
    if arrow.types.is_timestamp(kind) or arrow.types.is_time(kind):
        return f"{letter}{scalar.value}*{UNITS[kind.unit]}"
    return plain(scalar.as_py())


def rows(table: Any, letter: str) -> list[Any]:
    """Returns the trees for the rows of a table."""
    table.validate(full=True)
    return [{name: from_arrow(table[name][i], letter) for name in table.column_names} for i in range(table.num_rows)]


def check_statistics(file: Any, table: Any) -> None:
    """Raises an error if a number or a text is outside the bounds of its column, since a query would then skip its file."""
    group = file.metadata.row_group(0)
    for column in map(group.column, range(group.num_columns)):
        bounds = column.statistics
        if column.path_in_schema not in table.column_names or not bounds or not bounds.has_min_max:
            continue
        if bounds.logical_type.type not in ("NONE", "INT", "DECIMAL", "STRING"):
            continue
        for value in table[column.path_in_schema].to_pylist():
            if value is not None and (value < bounds.min or value > bounds.max):
                raise ValueError(f"{value!r} is outside the statistics of {column.path_in_schema}, {bounds.min!r} to {bounds.max!r}")


def read_pyarrow(request: dict[str, Any]) -> list[Any]:
    """Reads the Parquet files "paths" as one table."""
    paths = request["paths"]
    parquet = importlib.import_module("pyarrow.parquet")
    if len(paths) > 1:
        return rows(parquet.read_table(paths), "t")
    file = parquet.ParquetFile(paths[0])
    table = file.read(use_threads=False)
    check_statistics(file, table)
    return rows(table, "t")


@functools.cache
def database() -> Any:
    """Returns a connection that uses only what is installed."""
    return importlib.import_module("duckdb").connect(config={"threads": 1, "autoinstall_known_extensions": False})


def read_duckdb(request: dict[str, Any]) -> list[Any]:
    """Reads the Parquet files "paths" as one table. DuckDB keeps only the microseconds of a time that has a zone."""
    return rows(database().execute("SELECT * FROM read_parquet(?)", [request["paths"]]).to_arrow_table(), "c")


def read_json(request: dict[str, Any]) -> list[Any]:
    """Parses each of the "texts", which are in Base64."""
    return [plain(json.loads(base64.b64decode(text).decode(), parse_float=decimal.Decimal)) for text in request["texts"]]


def iso_time(text: str) -> str:
    """Returns the time in RFC 3339 for a number of nanoseconds and an offset in seconds."""
    count, offset = map(int, text.split())
    seconds, nanoseconds = divmod(count, 10**9)
    zone = datetime.timezone(datetime.timedelta(seconds=offset))
    clock = (datetime.datetime(1970, 1, 1, tzinfo=zone) + datetime.timedelta(seconds=seconds + offset)).isoformat()
    return f"{clock[:19]}.{nanoseconds:09}{clock[19:]}"


def native(tree: Any, duration: Callable[[str], Any]) -> Any:
    """Returns a tree in the types that json and csv write."""
    if isinstance(tree, dict):
        return {key: native(item, duration) for key, item in tree.items()}
    if isinstance(tree, list):
        return [native(item, duration) for item in tree]
    if not isinstance(tree, str):
        return tree
    letters: dict[str, Callable[[str], Any]] = {
        "s": str,
        "n": int,
        "f": float,
        "a": lambda text: list(bytes.fromhex(text)),
        "b": lambda text: base64.b64encode(bytes.fromhex(text)).decode(),
        "T": iso_time,
        "D": duration,
    }
    return letters[tree[0]](tree[1:])


def write_json(request: dict[str, Any]) -> list[Any]:
    """Returns the text of each of the "records". Every second one is ASCII."""
    return ["s" + json.dumps(native(record, int), ensure_ascii=i % 2 == 0) for i, record in enumerate(request["records"])]


def write_csv(request: dict[str, Any]) -> list[Any]:
    """Returns a header, and then the line for each of the "records"."""
    records = [native(record, lambda text: text + "ns") for record in request["records"]]
    lines = []
    for cells in [list(records[0]), *(list(record.values()) for record in records)]:
        out = io.StringIO()
        csv.writer(out, quoting=csv.QUOTE_NONNUMERIC, delimiter=request["separator"]).writerow(cells)
        lines.append("s" + out.getvalue())
    return lines


ACTIONS = {action.__name__: action for action in (read_pyarrow, read_duckdb, read_json, write_json, write_csv)}


def main() -> None:
    """Answers each request."""
    sys.path.insert(0, sys.argv[1])
    for line in sys.stdin:
        request = json.loads(line)
        answer: dict[str, Any] = {}
        try:
            answer["Values"] = ACTIONS[request["do"]](request)
        except Exception as error:  # The libraries share no narrower class.
            answer["Error"] = repr(error)
        sys.stdout.write(json.dumps(answer) + "\n")


if __name__ == "__main__":
    main()
