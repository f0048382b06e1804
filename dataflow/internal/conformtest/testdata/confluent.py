# SPDX-License-Identifier: Apache-2.0
"""Writes a record with Confluent's serializers for Python, and reads another. oracles.go describes the protocol.

The argument is the directory of their packages. A request has a "schema", and a "record" in Base64 that lacks its ID. The answer has
the record as they write it after reading it, again without that ID, and the schema as they register it.
"""

import base64
import importlib
import json
import sys
from typing import Any

HEADER = 5


def avro(registry: Any, schema: str) -> tuple[Any, Any, Any]:
    """Returns a serializer, a deserializer and a first value, for a schema of bytes."""
    module = importlib.import_module("confluent_kafka.schema_registry.avro")
    return module.AvroSerializer(registry, schema), module.AvroDeserializer(registry), b"first"


def protobuf(registry: Any, schema: str) -> tuple[Any, Any, Any]:
    """Returns the same for the message type shop.Outer.Row in a descriptor."""
    pool = importlib.import_module("google.protobuf.descriptor_pool").DescriptorPool()
    pool.AddSerializedFile(base64.b64decode(schema))
    row = importlib.import_module("google.protobuf.message_factory").GetMessageClass(pool.FindMessageTypeByName("shop.Outer.Row"))
    module = importlib.import_module("confluent_kafka.schema_registry.protobuf")
    return module.ProtobufSerializer(row, registry), module.ProtobufDeserializer(row), row()


def main() -> None:
    """Answers each request."""
    sys.path.insert(0, sys.argv[1])
    context = importlib.import_module("confluent_kafka.serialization").SerializationContext("topic", "value")
    for line in sys.stdin:
        request = json.loads(line)
        registry = importlib.import_module("confluent_kafka.schema_registry").SchemaRegistryClient.new_client({"url": "mock://"})
        write, read, first = {"avro": avro, "protobuf": protobuf}[request["do"]](registry, request["schema"])
        header = write(first, context)[:HEADER]
        again = write(read(header + base64.b64decode(request["record"]), context), context)
        registered = registry.get_latest_version("topic-value").schema.schema_str
        sys.stdout.write(json.dumps({"Values": ["b" + again[HEADER:].hex(), "s" + registered]}) + "\n")


if __name__ == "__main__":
    main()
