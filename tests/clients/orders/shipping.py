"""Writes a shipment for each payment, with Django and the blocking package."""
import json
import os
import pathlib
from typing import Any

import django
from contracts import Consumer, billing_payments
from django.conf import settings
from django.db import connection, models, transaction

settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "shop", "USER": "shipping",
                                          "HOST": "127.0.0.1", "PORT": os.environ["DATABASE_PORT"]}})
django.setup()


class Shipment(models.Model):  # type: ignore[misc,unused-ignore]
    order_id = models.TextField()

    class Meta:
        app_label, db_table = "shipping", "shipments"


def ship(payment: Any, db: object = None) -> None:
    Shipment.objects.create(order_id=payment.order_id)


config = json.loads(pathlib.Path("client.json").read_text())["librdkafka"] | {"session.timeout.ms": 10_000}
with Consumer(config, "shipping.parcels") as consumer:
    if os.environ["INBOX"] == "on":
        consumer.on(billing_payments.TOPIC, database=connection)(ship)
    else:
        consumer.on(billing_payments.TOPIC)(transaction.atomic(ship))
    consumer.run()
