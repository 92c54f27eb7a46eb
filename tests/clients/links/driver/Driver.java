import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.*;

/**
 * Kafka's Java clients in one JVM. Each line of input is a JSON object with the action ("do"), the
 * cluster ("at") and the arguments. Each line of output has a "result" or an "error".
 */
public class Driver {
  static final Map<String, KafkaProducer<String, String>> transactions = new HashMap<>();
  static final Map<String, Application> applications = new HashMap<>();

  public static void main(String[] arguments) throws Exception {
    var json = new ObjectMapper();
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      var response = new HashMap<String, Object>();
      try {
        response.put("result", handle(json.readTree(line)));
      } catch (Exception e) {
        e.printStackTrace();
        response.put("error", e.toString());
      }
      System.out.println(json.writeValueAsString(response));
    }
    System.exit(0);
  }

  static String text(JsonNode request, String name) {
    return request.path(name).textValue();
  }

  static Map<String, String> settings(JsonNode request) {
    var all = new HashMap<String, String>();
    request.path("settings").properties().forEach(e -> all.put(e.getKey(), e.getValue().asText()));
    return all;
  }

  static Properties client(JsonNode request) {
    var all = new Properties();
    all.put("bootstrap.servers", text(request, "at"));
    all.putAll(settings(request));
    return all;
  }

  static KafkaProducer<String, String> producer(JsonNode request) {
    return new KafkaProducer<>(client(request), new StringSerializer(), new StringSerializer());
  }

  static KafkaConsumer<String, String> consumer(JsonNode request) {
    var all = client(request);
    all.putIfAbsent("isolation.level", "read_committed");
    all.put("auto.offset.reset", "earliest");
    all.put("enable.auto.commit", "false");
    all.put("allow.auto.create.topics", "false");
    all.put("fetch.max.wait.ms", "100");
    return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
  }

  static Object handle(JsonNode request) throws Exception {
    String name = text(request, "name");
    switch (text(request, "do")) {
      case "start" -> applications.computeIfAbsent(name, n -> new Application()).start(request);
      case "stop" -> applications.get(name).stop();
      case "handled" -> {
        return applications.get(name).handled();
      }
      case "reset" -> {
        var all = List.copyOf(applications.values());
        applications.clear();
        for (var application : all) application.stop();
      }
      case "send" -> {
        try (var producer = producer(request)) {
          send(producer, request);
        }
      }
      case "begin" -> {
        var producer = producer(request);
        transactions.put(settings(request).get("transactional.id"), producer);
        producer.initTransactions();
        producer.beginTransaction();
        send(producer, request);
      }
      case "commit", "abort" -> {
        try (var producer = transactions.remove(name)) {
          if (text(request, "do").equals("commit")) producer.commitTransaction();
          else producer.abortTransaction();
        }
      }
      case "read" -> {
        return read(request);
      }
      default -> {
        try (var admin = Admin.create(Map.of("bootstrap.servers", text(request, "at")))) {
          return administer(admin, request).get();
        }
      }
    }
    return null;
  }

  static void send(KafkaProducer<String, String> producer, JsonNode request) throws Exception {
    var results = new ArrayList<java.util.concurrent.Future<RecordMetadata>>();
    for (var one : request.get("records")) {
      Long time = one.has("time") ? one.get("time").asLong() : null;
      int partition = one.path("partition").asInt();
      var record =
          new ProducerRecord<>(
              text(request, "topic"), partition, time, text(one, "key"), text(one, "value"));
      for (var header : one.path("headers")) {
        byte[] value = header.get(1).isNull() ? null : header.get(1).asText().getBytes();
        record.headers().add(header.get(0).asText(), value);
      }
      results.add(producer.send(record));
    }
    producer.flush();
    for (var result : results) result.get();
  }

  /** Each partition's bounds and records. */
  static Object read(JsonNode request) {
    var partitions = new ArrayList<Object>();
    String topic = text(request, "topic");
    try (var consumer = consumer(request)) {
      for (int i = 0, n = consumer.partitionsFor(topic).size(); i < n; i++) {
        var partition = new TopicPartition(topic, i);
        consumer.assign(List.of(partition));
        long start = consumer.position(partition);
        long end = consumer.endOffsets(List.of(partition)).get(partition);
        var records = new ArrayList<Object>();
        for (int polls = 0; consumer.position(partition) < end; polls++) {
          if (polls == 1000) throw new IllegalStateException(partition + " does not reach " + end);
          for (var r : consumer.poll(Duration.ofMillis(100))) {
            String headers = Arrays.toString(r.headers().toArray());
            records.add(
                Arrays.asList(
                    r.offset(), r.key(), r.value(), r.timestamp(), r.timestampType(), headers));
          }
        }
        partitions.add(Map.of("start", start, "end", end, "records", records));
      }
    }
    return partitions;
  }

  static KafkaFuture<?> administer(Admin admin, JsonNode request) {
    String name = text(request, "name");
    int partitions = request.path("partitions").asInt(1);
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
    return switch (text(request, "do")) {
      case "create" -> {
        var wanted = new NewTopic(name, Optional.of(partitions), Optional.empty());
        yield admin.createTopics(List.of(wanted.configs(settings(request)))).all();
      }
      case "delete" -> admin.deleteTopics(List.of(name)).all();
      case "grow" ->
          admin.createPartitions(Map.of(name, NewPartitions.increaseTo(partitions))).all();
      case "assign" -> {
        var to = new NewPartitionReassignment(List.of(request.get("broker").asInt()));
        var partition = new TopicPartition(name, request.get("partition").asInt());
        yield admin.alterPartitionReassignments(Map.of(partition, Optional.of(to))).all();
      }
      case "trim" -> {
        var before = RecordsToDelete.beforeOffset(request.get("offset").asLong());
        yield admin.deleteRecords(Map.of(new TopicPartition(name, 0), before)).all();
      }
      case "set" -> {
        var entry = new ConfigEntry(text(request, "setting"), text(request, "value"));
        var change = new AlterConfigOp(entry, AlterConfigOp.OpType.SET);
        yield admin.incrementalAlterConfigs(Map.of(topic, List.of(change))).all();
      }
      case "get" ->
          admin
              .describeConfigs(List.of(topic))
              .all()
              .thenApply(all -> all.get(topic).get(text(request, "setting")).value());
      case "positions" ->
          admin
              .listConsumerGroupOffsets(name)
              .partitionsToOffsetAndMetadata()
              .thenApply(Driver::positions);
      case "user" -> {
        var mechanism = ScramMechanism.fromMechanismName(text(request, "mechanism"));
        var user =
            new UserScramCredentialUpsertion(
                name, new ScramCredentialInfo(mechanism, 4096), text(request, "password"));
        yield admin.alterUserScramCredentials(List.of(user)).all();
      }
      case "quota" -> {
        var limit =
            new ClientQuotaAlteration.Op(text(request, "setting"), request.get("value").asDouble());
        var user = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, name));
        yield admin
            .alterClientQuotas(List.of(new ClientQuotaAlteration(user, List.of(limit))))
            .all();
      }
      case "allow" -> admin.createAcls(List.of(acl(request))).all();
      case "revoke" -> admin.deleteAcls(List.of(acl(request).toFilter())).all().thenApply(d -> 0);
      default -> throw new IllegalArgumentException(request.toString());
    };
  }

  static Object positions(Map<TopicPartition, OffsetAndMetadata> committed) {
    var all = new HashMap<String, Object>();
    committed.forEach((p, at) -> all.put(p.toString(), List.of(at.offset(), at.metadata())));
    return all;
  }

  /** A name that ends with a dot is a prefix. */
  static AclBinding acl(JsonNode request) {
    String name = text(request, "name");
    var pattern = name.endsWith(".") ? PatternType.PREFIXED : PatternType.LITERAL;
    var operation = AclOperation.fromString(text(request, "operation"));
    return new AclBinding(
        new ResourcePattern(ResourceType.fromString(text(request, "type")), name, pattern),
        new AccessControlEntry(
            "User:" + text(request, "user"), "*", operation, AclPermissionType.ALLOW));
  }
}
