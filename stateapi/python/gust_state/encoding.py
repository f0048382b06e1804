# SPDX-License-Identifier: Apache-2.0
"""How keys and values become bytes. An encoder has a name, which the state keeps and checks at every open, and four methods."""

import json
from json.encoder import encode_basestring
from numbers import Integral

from . import tagged


class Bytes:
    """Keys and values are bytes already. A bolt in Go reads the same."""

    name = "bytes"

    def key(self, key):
        if isinstance(key, Integral):
            raise TypeError("with the encoding Bytes a key must be bytes, not a number; convert it, for example with to_bytes")
        return bytes(key)

    def value(self, value):
        if isinstance(value, int):  # bytes(3) is three zero bytes
            raise TypeError("with the encoding Bytes a value must be bytes, not a number; convert it, for example with to_bytes")
        return bytes(value)

    def load_key(self, data):
        return data

    def load_value(self, data):
        return data


class JSON:
    """Keys and values are JSON: strings, numbers, booleans, None, lists, dicts with string keys. A key may be a tuple. Values may also
    hold the containers that the module tagged lists, and any other type is refused.

    Two keys are the same if their JSON is: 1 and "1" are two keys, and so are 1 and 1.0. NaN and infinities are refused.
    """

    name = "json"

    def __init__(self):
        self._encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), sort_keys=True, allow_nan=False).encode
        self._encode_value = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), allow_nan=False).encode

    def key(self, key):
        if type(key) is str:
            return encode_basestring(key).encode()
        tagged.check_key(key)
        return self._encode(key).encode()

    def value(self, value):
        if type(value) is int:
            return b"%d" % value
        if tagged.is_plain(value):
            return self._encode_value(value).encode()
        return tagged.PREFIX + self._encode_value(tagged.tag(value)).encode()

    def load_key(self, data):
        return self._tuples(json.loads(data))

    def load_value(self, data):
        if type(data) is bytes and data.isdigit():
            return int(data)
        return json.loads(data, object_hook=tagged.untag) if data[:1] == tagged.PREFIX else json.loads(data)

    @classmethod
    def _tuples(cls, key):
        return tuple(cls._tuples(k) for k in key) if isinstance(key, list) else key
