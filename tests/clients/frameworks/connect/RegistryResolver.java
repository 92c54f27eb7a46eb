import io.apicurio.registry.resolver.ParsedSchema;
import io.apicurio.registry.resolver.ParsedSchemaImpl;
import io.apicurio.registry.resolver.SchemaLookupResult;
import io.apicurio.registry.resolver.SchemaParser;
import io.apicurio.registry.resolver.SchemaResolver;
import io.apicurio.registry.resolver.data.Record;
import io.apicurio.registry.resolver.strategy.ArtifactReference;
import io.apicurio.registry.resolver.strategy.ArtifactReferenceResolverStrategy;
import io.apicurio.registry.rest.client.RegistryClient;
import io.apicurio.registry.serde.data.KafkaSerdeMetadata;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.RestService;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.exceptions.RestClientException;
import org.apache.kafka.common.errors.SerializationException;

/** Lets Apicurio's Avro serializer and converter register and get schemas as Confluent's do: under the topic's subject,
 * through Confluent's own REST client (the copy in Flink's format). Apicurio's resolver needs Apicurio's API. */
public final class RegistryResolver<S, T> implements SchemaResolver<S, T> {
    private final Map<List<String>, SchemaLookupResult<S>> known = new HashMap<>();
    private SchemaParser<S, T> parser;
    private RestService registry;

    @Override
    public void configure(Map<String, ?> settings, SchemaParser<S, T> parser) {
        this.parser = parser;
        registry = new RestService(String.valueOf(settings.get("schema.registry.url")));
        new CachedSchemaRegistryClient(registry, 1, settings); // applies the settings for TLS and the login
    }

    @Override
    public synchronized SchemaLookupResult<S> resolveSchema(Record<T> record) {
        var of = (KafkaSerdeMetadata) record.metadata();
        ParsedSchema<S> schema = parser.getSchemaFromData(record, true);
        String subject = of.getTopic() + (of.isKey() ? "-key" : "-value");
        String text = new String(schema.getRawSchema(), StandardCharsets.UTF_8);
        return known.computeIfAbsent(List.of(subject, text), unused -> {
            try {
                int id = registry.registerSchema(text, subject);
                return SchemaLookupResult.<S>builder().parsedSchema(schema).globalId(id).contentId(id).build();
            } catch (IOException | RestClientException e) {
                throw new SerializationException("cannot register the schema of " + subject, e);
            }
        });
    }

    @Override
    public synchronized SchemaLookupResult<S> resolveSchemaByArtifactReference(ArtifactReference reference) {
        int id = (reference.getGlobalId() != null ? reference.getGlobalId() : reference.getContentId()).intValue();
        return known.computeIfAbsent(List.of(String.valueOf(id)), unused -> {
            try {
                byte[] text = registry.getId(id).getSchemaString().getBytes(StandardCharsets.UTF_8);
                ParsedSchema<S> schema = new ParsedSchemaImpl<S>().setParsedSchema(parser.parseSchema(text, Map.of()))
                    .setRawSchema(text);
                return SchemaLookupResult.<S>builder().parsedSchema(schema).globalId(id).contentId(id).build();
            } catch (IOException | RestClientException e) {
                throw new SerializationException("cannot get the schema " + id, e);
            }
        });
    }

    @Override
    public SchemaParser<S, T> getSchemaParser() {
        return parser;
    }

    @Override
    public void setClient(RegistryClient client) {}

    @Override
    public void setArtifactResolverStrategy(ArtifactReferenceResolverStrategy<S, T> strategy) {}

    @Override
    public synchronized void reset() {
        known.clear();
    }

    @Override
    public void close() {}
}
