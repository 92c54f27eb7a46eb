"""The service runs once for all tests, as its own principal. They all use the same order, and pass in any order."""
from unittest import mock

import pytest
from fastapi.testclient import TestClient
from service import create_app

ORDER = {"id": "o-1", "total": {"cents": 990, "currency": "EUR"}}
INVOICE = {"order": "o-1", "total": ORDER["total"]}
charge = mock.Mock()


@pytest.fixture(scope="session")
def running_service(writ):
    with TestClient(create_app(writ.config("billing"), charge)) as client:
        yield client


@pytest.fixture
def client(writ, running_service):
    charge.reset_mock(side_effect=True)
    yield running_service
    writ.wait_for("billing")  # or a handler could write into the next test


def values(writ, topic):
    return [record["value"] for record in writ.records(topic)]


def test_repeated_order_is_billed_once(writ, client):
    assert [client.post("/orders", json=ORDER).json()["duplicate"] for _ in range(2)] == [False, True]
    writ.wait_for("billing")
    assert values(writ, "shop.invoices") == [INVOICE]


def test_free_order_is_rejected(writ, client):
    assert client.post("/orders", json=ORDER | {"total": {"cents": 0, "currency": "EUR"}}).status_code == 422
    assert [rejection["principal"] for rejection in writ.rejections()] == ["billing"]
    assert values(writ, "shop.orders") == []


def test_failed_charge_is_retried(writ, client):
    charge.side_effect = [TimeoutError("the bank is down"), None]
    client.post("/orders", json=ORDER)
    writ.wait_for("billing")
    assert values(writ, "shop.invoices") == [INVOICE]
    assert values(writ, "shop.orders.dead.billing") == []


def test_second_failure_is_a_dead_letter(writ, client):
    charge.side_effect = TimeoutError("the bank is down")
    client.post("/orders", json=ORDER)
    writ.wait_for("billing")
    assert values(writ, "shop.invoices") == []
    assert values(writ, "shop.orders.dead.billing") == [ORDER]


def test_any_valid_order_is_billed(writ, client):
    writ.generate("shop.orders", 20)
    writ.wait_for("billing")
    assert len(values(writ, "shop.invoices")) == charge.call_count == 20
    assert writ.rejections() == []
