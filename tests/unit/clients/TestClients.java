/* The Java helper against the shared vectors: TestClients FOLDER (governance/clients). */
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

public final class TestClients {
    private record Rec(String topic, byte[] key, byte[] value, List<WritSign.Header> headers) {}

    private static int checks;

    private static byte[] plain(Object x) {
        return x == null ? null : Base64.getDecoder().decode((String) x);
    }

    private static Rec record(Object o) {
        Map<?, ?> r = (Map<?, ?>) o;
        List<WritSign.Header> headers = new ArrayList<>();
        for (Object h : (List<?>) r.get("headers"))
            headers.add(new WritSign.Header((String) ((List<?>) h).get(0), plain(((List<?>) h).get(1))));
        return new Rec((String) r.get("topic"), plain(r.get("key")), plain(r.get("value")), headers);
    }

    private static String status(Object header, Rec r, WritSign.FindKey keys) {
        try {
            WritSign.verify(((String) header).getBytes(StandardCharsets.UTF_8), r.topic(), r.key(), r.value(),
                            r.headers(), keys);
            return "ok";
        } catch (WritSign.Refused e) {
            return e.code;
        }
    }

    private static void same(String want, String got, Object name) {
        if (!want.equals(got))
            throw new AssertionError(name + ": " + got + ", not " + want);
        checks++;
    }

    public static void main(String[] args) throws Exception {
        Map<?, ?> vectors = (Map<?, ?>) new WritSign.Json(Files.readString(Path.of(args[0], "vectors.json"))).whole();
        Map<String, byte[]> keys = new HashMap<>();
        Map<String, WritSign.Signer> signers = new HashMap<>();
        Base64.Decoder url = Base64.getUrlDecoder();
        for (Object o : (List<?>) vectors.get("keys")) {
            Map<?, ?> k = (Map<?, ?>) o;
            keys.put((String) k.get("kid"), url.decode((String) k.get("public")));
            signers.put((String) k.get("kid"),
                        new WritSign.Signer((String) k.get("kid"), url.decode((String) k.get("seed"))));
        }
        for (Object o : (List<?>) vectors.get("accept")) {
            Map<?, ?> v = (Map<?, ?>) o;
            Rec r = record(v.get("record"));
            same("ok", status(v.get("header"), r, (kid, iat) -> keys.get(kid)), v.get("name"));
            same("key-unknown", status(v.get("header"), r, (kid, iat) -> null), v.get("name"));
            if (!Boolean.TRUE.equals(v.get("exact")))
                continue;
            List<String> cover = ((List<?>) v.get("sh")).stream().map(String.class::cast).toList();
            byte[] made = signers.get(v.get("kid")).sign(r.topic(), r.key(), r.value(), r.headers(), cover,
                Long.parseLong(v.get("iat").toString()), url.decode((String) v.get("jti")));
            same((String) v.get("header"), new String(made, StandardCharsets.UTF_8), v.get("name"));
        }
        List<Object> refuse = new ArrayList<>((List<?>) vectors.get("refuse"));
        refuse.addAll((List<?>) vectors.get("group_threats"));
        for (Object o : refuse) { // strict: the vectors marked lax too
            Map<?, ?> v = (Map<?, ?>) o;
            same((String) v.get("status"), status(v.get("header"), record(v.get("record")), (kid, iat) -> keys.get(kid)),
                 v.get("name"));
        }
        byte[] value = {'v'};
        List<WritSign.Header> headers = List.of(new WritSign.Header("a", value));
        WritSign.Signer signer = signers.get("shop/main");
        byte[] one = signer.sign("t", null, value, headers, List.of("a"));
        byte[] two = signer.sign("t", null, value, headers, List.of("a"));
        same("ok", status(new String(one, StandardCharsets.UTF_8), new Rec("t", null, value, headers),
                          (kid, iat) -> keys.get(kid)), "its own");
        for (Object o : (List<?>) vectors.get("groups")) {
            Map<?, ?> g = (Map<?, ?>) o;
            List<Rec> records = ((List<?>) g.get("records")).stream().map(TestClients::record).toList();
            List<byte[]> made = signers.get(g.get("kid")).signMany(
                records.stream().map(r -> new WritSign.Message(r.topic(), r.key(), r.value(), r.headers())).toList(),
                ((List<?>) g.get("sh")).stream().map(String.class::cast).toList(), Long.parseLong(g.get("iat").toString()),
                ((List<?>) g.get("jti")).stream().map(id -> url.decode((String) id)).toList());
            for (int i = 0; i < records.size(); i++) {
                String header = (String) ((List<?>) g.get("headers")).get(i);
                same(header, new String(made.get(i), StandardCharsets.UTF_8), g.get("name"));
                same("ok", status(header, records.get(i), (kid, iat) -> keys.get(kid)), g.get("name"));
            }
        }
        List<byte[]> many = signer.signMany(
            Collections.nCopies(1025, new WritSign.Message("t", null, value, headers)), List.of("a"));
        for (int i = 1023; i <= 1024; i++)
            same(i == 1023 ? "1024" : "1", WritSign.verify(many.get(i), "t", null, value, headers,
                (kid, iat) -> keys.get(kid)).get("leaves").toString(), "more than one group");
        if (Arrays.equals(one, two) || checks < 220)
            throw new AssertionError("two signatures alike, or too few vectors: " + checks);
        refusals(Path.of(args[0], "refusals.json"));
        System.out.println(checks + " checks");
    }

    private static void refusals(Path file) throws Exception {
        List<?> cases = (List<?>) ((Map<?, ?>) new WritSign.Json(Files.readString(file)).whole()).get("cases");
        for (Object o : cases) {
            Map<?, ?> c = (Map<?, ?>) o;
            WritSign.Refusal r = WritSign.refusal(Integer.parseInt(c.get("number").toString()), (String) c.get("message"),
                Integer.parseInt(c.get("together").toString()));
            same(List.of(c.get("action"), c.get("retry"), c.get("code"), c.get("path"), c.get("detail"), c.get("topic"),
                         c.get("version").toString()).toString(),
                 List.of(r.action().toString(), r.action().retry(), r.code(), r.path(), r.detail(), r.topic(),
                         Integer.toString(r.version())).toString(), c.get("message"));
        }
        if (cases.size() < 20)
            throw new AssertionError("too few refusals");
    }
}
