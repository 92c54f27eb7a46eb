import java.util.*;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** Produce SERVERS MODE TOPIC COUNT: like produce.py, with the Java client. */
public class Produce {
  @SuppressWarnings("removal")
  public static void main(String[] arguments) throws Exception {
    String mode = arguments[1], topic = arguments[2];
    boolean isTransactional = mode.equals("transactional");
    var settings = new Properties();
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("enable.idempotence", !mode.equals("plain"));
    settings.put("batch.size", 200);
    if (isTransactional) settings.put("transactional.id", topic);
    var text = new StringSerializer();
    try (var producer = new KafkaProducer<>(settings, text, text)) {
      if (isTransactional) {
        producer.initTransactions();
        producer.beginTransaction();
      }
      var sent = new ArrayList<Future<RecordMetadata>>();
      for (int i = 0; i < Integer.parseInt(arguments[3]); i++)
        sent.add(producer.send(new ProducerRecord<>(topic, String.valueOf(i))));
      if (isTransactional) {
        var position = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1));
        producer.sendOffsetsToTransaction(position, new ConsumerGroupMetadata(topic));
        producer.commitTransaction();
      }
      for (var result : sent) result.get();
    }
  }
}
