"""Writes records with Confluent's serializers, which register their schemas. Run by serializers.ts."""

import json
import sys
from datetime import date, datetime, timezone
from decimal import Decimal

from confluent_kafka import Producer
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from shop.order_pb2 import Order, OrderKey

MAX, MIN = 2**63 - 1, -(2**63)
PLACED_AT = datetime(2026, 1, 2, 3, 4, 5, 678000, timezone.utc)

settings = json.load(sys.stdin)
HOSTILE = settings["hostile"]
producer = Producer(settings["kafka"])
registry = SchemaRegistryClient(settings["registry"])
errors = []


def send(topic, key_serializer, key, value_serializer, value):
    producer.produce(
        topic,
        key=key_serializer(key, SerializationContext(topic, MessageField.KEY)),
        value=value_serializer(value, SerializationContext(topic, MessageField.VALUE)),
        on_delivery=lambda error, _: error and errors.append(error),
    )


def referenced(name, schema_type, definition):
    registry.register_schema(name, Schema(json.dumps(definition), schema_type))
    return [SchemaReference(name, name, 1)]


def record(name, fields, *more):
    fields = [{"name": field, "type": type} for field, type in fields.items()]
    return {"type": "record", "name": name, "namespace": "shop", "fields": [*fields, *more]}


def avro():
    references = referenced("shop.Address", "AVRO", record("Address", {"city": "string"}))
    fields = {
        "id": "long",
        "note": ["null", "string"],
        "total": {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2},
        "placedAt": {"type": "long", "logicalType": "timestamp-millis"},
        "due": {"type": "int", "logicalType": "date"},
        "state": {"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]},
        "address": "shop.Address",
        "lines": {"type": "array", "items": record("Line", {"sku": "string", "count": "int"})},
        "points": {"type": "map", "values": "long"},
    }
    added = {"name": "channel", "type": "string", "default": "web"}
    first, second = (
        AvroSerializer(registry, Schema(json.dumps(record("Order", fields, *more)), "AVRO", references))
        for more in ([], [added])
    )
    keys = AvroSerializer(registry, '"long"')
    order = {
        "id": MAX,
        "note": None,
        "total": Decimal("-12345678901234567890.05"),
        "placedAt": PLACED_AT,
        "due": date(2026, 2, 1),
        "state": "PAID",
        "address": {"city": "Zürich"},
        "lines": [{"sku": "A-1", "count": 2}],
        "points": {"spring": 2**53 + 1},
    }
    send("avro", keys, MAX, first, order)
    send("avro", keys, MIN, second, {**order, "id": MIN, "note": HOSTILE, "points": {HOSTILE: 1}, "channel": "shop"})


def protobuf():
    keys, orders, lines = (ProtobufSerializer(type, registry) for type in (OrderKey, Order, Order.Line))
    order = Order(
        id=MAX,
        serial=2**64 - 1,
        total={"currency": "CHF", "cents": MIN},
        placed_at=PLACED_AT,
        state="PAID",
        lines=[{"sku": "A-1", "count": 2}],
        points={"spring": 2**53 + 1},
        city="Zürich",
    )
    send("protobuf", keys, OrderKey(id=MAX), orders, order)
    send("protobuf", keys, OrderKey(id=MIN), lines, Order.Line(sku=HOSTILE, count=2**32 - 1))


def json_schema():
    def object_of(properties):
        draft = "http://json-schema.org/draft-07/schema#"
        return {"$schema": draft, "type": "object", "properties": properties, "additionalProperties": False}

    references = referenced("address.json", "JSON", object_of({"city": {"type": "string"}}))
    properties = {"id": {"type": "integer"}, "address": {"$ref": "address.json"}}
    first, second = (
        JSONSerializer(Schema(json.dumps(object_of({**properties, **more})), "JSON", references), registry)
        for more in ({}, {"note": {"type": "string"}})
    )
    keys = JSONSerializer(json.dumps(object_of({"id": {"type": "integer"}})), registry)
    send("json", keys, {"id": MAX}, first, {"id": MAX, "address": {"city": "Zürich"}})
    send("json", keys, {"id": MIN}, second, {"id": MIN, "note": HOSTILE})


avro()
protobuf()
json_schema()
if producer.flush(120) > 0 or errors:
    sys.exit(f"records were not delivered: {errors}")
