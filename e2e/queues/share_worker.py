"""A member of a share group. ledger.ts describes the records and the output.

usage: share_worker.py BOOTSTRAP GROUP TOPIC [KEY=VALUE]...
"""
import os
import sys
import time

from confluent_kafka import AcknowledgeType, ShareConsumer


def report(event, message):
    print(f"{event} {message.partition()}:{message.offset()} {message.delivery_count()}", flush=True)


def process(message):
    time.sleep(0.02)
    kind = message.value().decode().split(" ")[0]
    if kind == "fatal":
        os._exit(3)
    if kind == "invalid":
        return AcknowledgeType.REJECT
    if kind == "failing" or (kind == "flaky" and message.delivery_count() == 1):
        return AcknowledgeType.RELEASE
    return AcknowledgeType.ACCEPT


def main(bootstrap, group, topic, *settings):
    consumer = ShareConsumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": group,
            "share.acknowledgement.mode": "explicit",
            "max.poll.records": 10,
            **dict(setting.split("=", 1) for setting in settings),
        }
    )
    consumer.subscribe([topic])
    while True:
        messages = consumer.poll(1)
        if len(messages) == 0:
            continue
        accepted = []
        for message in messages:
            if message.error():
                sys.exit(str(message.error()))
            report("delivered", message)
            outcome = process(message)
            consumer.acknowledge(message, outcome)
            if outcome == AcknowledgeType.ACCEPT:
                accepted.append(message)
        for message in accepted:
            report("accepting", message)
        committed = {each.partition for each, error in consumer.commit_sync(20).items() if error is None}
        for message in accepted:
            if message.partition() in committed:
                report("accepted", message)


main(*sys.argv[1:])
