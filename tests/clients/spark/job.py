"""job.py BOOTSTRAP JARS TOPIC...: writes 100 orders, one of them invalid, to each topic with Spark's default settings."""
import sys

from py4j.protocol import Py4JJavaError
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession

bootstrap, jars, *topics = sys.argv[1:]
spark = (SparkSession.builder.master("local[1]").config("spark.jars", jars).config("spark.ui.enabled", "false")
         .config("spark.driver.host", "127.0.0.1").config("spark.driver.bindAddress", "127.0.0.1").getOrCreate())
orders = spark.range(100).selectExpr("to_json(named_struct('id', id, 'total', if(id = 50, -1, id))) AS value")
for topic in topics:
    try:
        # The long linger puts all orders into one batch, also on a slow machine.
        (orders.write.format("kafka").option("kafka.bootstrap.servers", bootstrap).option("kafka.linger.ms", "10000")
         .option("topic", topic).save())
        print(topic, "written")
    except (Py4JJavaError, PySparkException):
        print(topic, "failed")
spark.stop()
