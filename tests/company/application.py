"""An application is a thread that repeats one step."""
import itertools
import random
import threading
import time
import traceback

PATIENCE_S = 180


def client_config(site, user, name):
    """With librdkafka's default of 10 s between reconnections, a pause would measure the client."""
    return {**site.client_config(user), "client.id": name, "log_level": 2, "reconnect.backoff.max.ms": 1000}


class Application(threading.Thread):
    period_s = 1.0

    def __init__(self, traffic, name=None):
        super().__init__(name=name or type(self).__name__.lower(), daemon=True)
        self.company, self.catalogue, self.books = traffic.company, traffic.catalogue, traffic.books
        self.choice, self.ending, self.steps = random.Random(f"{self.company.seed} {self.name}"), threading.Event(), 0

    def step(self):
        raise NotImplementedError

    def finish(self):
        """Runs after the last step."""

    def any_partition(self, topic):
        return topic, self.choice.randrange(self.catalogue.topics[topic].partitions)

    def run(self):
        try:
            for done in itertools.count(1):
                began = time.monotonic()
                self.step()
                self.steps = done
                if self.ending.wait(began + self.period_s - time.monotonic()):
                    break
            self.finish()
        except Exception as error:  # noqa: BLE001 (a check reports it)
            self.books.errors.append(f"{self.name} has stopped: {error!r}")
            if not self.ending.is_set():
                traceback.print_exc()
