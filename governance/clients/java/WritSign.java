/* Signs and verifies Kafka records for Writ (docs/reference/signatures.md): one detached JWS in the record
 * header WritSign.HEADER. Install it with Maven (pom.xml: writ.sign.WritSign), or copy this file; needs nothing but
 * Java (>= 17).
 * SPDX-License-Identifier: Apache-2.0
 *
 *   WritSign.Signer signer = WritSign.Signer.fromFile(Path.of("shop.key"));  // of `writ key new --out`
 *   var record = new ProducerRecord<>(topic, key, value);                    // byte[] key and value
 *   record.headers().add("tenant", tenant);
 *   var headers = List.of(new WritSign.Header("tenant", tenant));
 *   record.headers().add(WritSign.HEADER,
 *                        signer.sign(topic, key, value, headers, List.of("tenant")));
 *
 *   var keys = new WritSign.Keys("http://broker-1:9192");                    // who wrote it, whatever brokers did
 *   keys.verify(topic, key, value, headers).get("kid");
 *
 *   WritSign.refusal(exception).action();                                    // what to do about a refused record
 *
 * Sign when sending: the broker compares the signature's time with its own. */
/*@writ.package@*/
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.spec.EdECPrivateKeySpec;
import java.security.spec.NamedParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

public final class WritSign {
    public static final String HEADER = "x-jws-signature";
    /** The largest number of records that one signature covers. */
    public static final int GROUP_MAX = 1024;
    private static final Pattern SHAPE =
        Pattern.compile("([A-Za-z0-9_-]+)\\.\\.([A-Za-z0-9_-]{86})(?:~([A-Za-z0-9_-]{62,488}))?");
    private static final byte[] X509 = {0x30, 0x2a, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 3, 0x21, 0}; // RFC 8410
    private static final SecureRandom RANDOM = new SecureRandom();

    private WritSign() {}

    /** A record's header; value may be null. */
    public record Header(String name, byte[] value) {}

    /** A record for signMany; key and value may be null. */
    public record Message(String topic, byte[] key, byte[] value, List<Header> headers) {}

    /** The 32 bytes of the public key that was valid at that time, or null. */
    public interface FindKey {
        byte[] find(String kid, long iatMs);
    }

    /** The signature does not hold. code: malformed, algorithm, key-unknown, context or invalid; of Keys.verify also
     * missing, duplicate, key-inactive or key-revoked. */
    public static final class Refused extends Exception {
        private static final long serialVersionUID = 1;
        public final String code;

        Refused(String code, String why) {
            super(code + ": " + why);
            this.code = code;
        }
    }

    private static String b64(byte[] data) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(data);
    }

    private static byte[] unb64(String text) throws Refused {
        try {
            byte[] data = Base64.getUrlDecoder().decode(text);
            if (b64(data).equals(text)) // unused bits must be zero
                return data;
        } catch (IllegalArgumentException e) {
            throw new Refused("malformed", "not base64url");
        }
        throw new Refused("malformed", "not base64url");
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static void lp(MessageDigest d, byte[] x) {
        d.update(ByteBuffer.allocate(4).putInt(0, x == null ? -1 : x.length));
        if (x != null)
            d.update(x);
    }

    /** SHA-256 over topic, key, null-ness and the covered headers. */
    public static byte[] context(String topic, byte[] key, byte[] value, List<Header> headers, List<String> cover) {
        try {
            MessageDigest d = MessageDigest.getInstance("SHA-256");
            d.update(utf8("ctx1"));
            lp(d, utf8(topic));
            lp(d, key);
            d.update((byte) (value == null ? 1 : 0));
            for (String name : cover) {
                List<Header> of = headers.stream().filter(h -> h.name().equals(name)).toList();
                lp(d, utf8(name));
                d.update(ByteBuffer.allocate(4).putInt(0, of.size()));
                of.forEach(h -> lp(d, h.value()));
            }
            return d.digest();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static byte[] message(String head, byte[] value) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(utf8(head + "."));
        if (value != null)
            out.writeBytes(value);
        return out.toByteArray();
    }

    /** Hashes a leaf (prefix 0) or an inner node (prefix 1), as in RFC 9162, section 2.1. */
    private static byte[] treeHash(int prefix, byte[] first, byte[] second) {
        try {
            MessageDigest d = MessageDigest.getInstance("SHA-256");
            d.update((byte) prefix);
            d.update(first);
            return second == null ? d.digest() : d.digest(second);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Appends the path of each leaf to its proof, and returns the root. */
    private static byte[] buildTree(List<byte[]> leaves, List<ByteBuffer> proofs) {
        List<byte[]> nodes = leaves;
        for (int level = 0; nodes.size() > 1; level++) {
            for (int i = 0; i < proofs.size(); i++)
                if (((i >> level) ^ 1) < nodes.size())
                    proofs.get(i).put(nodes.get((i >> level) ^ 1));
            List<byte[]> next = new ArrayList<>();
            for (int i = 0; i < nodes.size(); i += 2)
                next.add(i + 1 < nodes.size() ? treeHash(1, nodes.get(i), nodes.get(i + 1)) : nodes.get(i));
            nodes = next;
        }
        return nodes.get(0);
    }

    /** The root that the proof leads to in a group of this size. */
    private static byte[] rootOf(Object leaves, byte[] proof, byte[] value) throws Refused {
        int index = (proof[0] & 0xff) << 8 | proof[1] & 0xff, at = 46;
        require(leaves instanceof BigDecimal n && n.scale() <= 0 && n.compareTo(BigDecimal.valueOf(index)) > 0
                    && n.compareTo(BigDecimal.valueOf(GROUP_MAX)) <= 0, "the protected header does not match the proof");
        byte[] node = treeHash(0, Arrays.copyOfRange(proof, 2, 46), value);
        for (int last = ((BigDecimal) leaves).intValue() - 1; last > 0; index >>= 1, last >>= 1) {
            if ((index ^ 1) > last) // a node without a sibling moves up unchanged
                continue;
            require(at + 32 <= proof.length, "the path is too short");
            byte[] sibling = Arrays.copyOfRange(proof, at, at + 32);
            node = (index & 1) == 1 ? treeHash(1, sibling, node) : treeHash(1, node, sibling);
            at += 32;
        }
        require(at == proof.length, "the path is too long");
        return node;
    }

    /** Signs with one Ed25519 key. kid is "producer/key". */
    public static final class Signer {
        private final String kid;
        private final PrivateKey key;

        public Signer(String kid, byte[] seed) throws GeneralSecurityException {
            this.kid = kid;
            this.key = KeyFactory.getInstance("Ed25519")
                           .generatePrivate(new EdECPrivateKeySpec(NamedParameterSpec.ED25519, seed));
        }

        /** Reads a JWK (RFC 8037) such as `writ key new --out FILE` writes. */
        public static Signer fromFile(Path path) throws IOException, GeneralSecurityException {
            try {
                Map<?, ?> jwk = (Map<?, ?>) new Json(Files.readString(path)).whole();
                if ("OKP".equals(jwk.get("kty")) && "Ed25519".equals(jwk.get("crv")) && jwk.get("d") != null)
                    return new Signer((String) jwk.get("kid"), unb64((String) jwk.get("d")));
            } catch (Refused | ClassCastException e) {
                throw new IOException(path + ": " + e.getMessage());
            }
            throw new IOException(path + " is not a secret Ed25519 key (JWK, kty OKP)");
        }

        /** The header's value. cover: header names that the signature binds. */
        public byte[] sign(String topic, byte[] key, byte[] value, List<Header> headers, List<String> cover)
            throws GeneralSecurityException {
            byte[] jti = new byte[12];
            RANDOM.nextBytes(jti);
            return sign(topic, key, value, headers, cover, System.currentTimeMillis(), jti);
        }

        /** The same with time and id given, for tests. */
        public byte[] sign(String topic, byte[] k, byte[] value, List<Header> headers, List<String> cover,
                           long iatMs, byte[] jti) throws GeneralSecurityException {
            String own = "\"jti\":\"" + b64(jti) + "\",\"ctx\":\"" + b64(context(topic, k, value, headers, cover)) + '"';
            return utf8(jws("[\"b64\"]", iatMs, own, cover, value));
        }

        /** The header's value for each record, with one signature for every GROUP_MAX records. The contracts need
         * `signing.groups: allow`. */
        public List<byte[]> signMany(List<Message> records, List<String> cover) throws GeneralSecurityException {
            byte[][] jti = new byte[records.size()][12];
            for (byte[] one : jti)
                RANDOM.nextBytes(one);
            return signMany(records, cover, System.currentTimeMillis(), List.of(jti));
        }

        /** The same with a given time and given ids, 12 bytes for each record. */
        public List<byte[]> signMany(List<Message> records, List<String> cover, long iatMs, List<byte[]> jti)
            throws GeneralSecurityException {
            if (jti.size() != records.size() || jti.stream().anyMatch(one -> one.length != 12))
                throw new IllegalArgumentException("jti must have 12 bytes for each record");
            List<byte[]> made = new ArrayList<>();
            for (int at = 0; at < records.size(); at += GROUP_MAX) {
                List<ByteBuffer> proofs = new ArrayList<>();
                List<byte[]> nodes = new ArrayList<>();
                for (Message r : records.subList(at, Math.min(at + GROUP_MAX, records.size()))) {
                    ByteBuffer proof = ByteBuffer.allocate(46 + 320).putShort((short) proofs.size())
                        .put(jti.get(at + proofs.size())).put(context(r.topic(), r.key(), r.value(), r.headers(), cover));
                    nodes.add(treeHash(0, Arrays.copyOfRange(proof.array(), 2, 46), r.value()));
                    proofs.add(proof);
                }
                String jws = jws("[\"b64\",\"leaves\"]", iatMs, "\"leaves\":" + proofs.size(), cover,
                                 buildTree(nodes, proofs));
                proofs.forEach(proof -> made.add(utf8(jws + "~" + b64(Arrays.copyOf(proof.array(), proof.position())))));
            }
            return made;
        }

        private String jws(String crit, long iatMs, String own, List<String> cover, byte[] payload)
            throws GeneralSecurityException {
            StringBuilder text = new StringBuilder("{\"alg\":\"EdDSA\",\"b64\":false,\"crit\":").append(crit)
                .append(",\"kid\":").append(Json.quote(kid)).append(",\"iat\":").append(iatMs).append(',').append(own);
            if (!cover.isEmpty())
                text.append(",\"sh\":[").append(String.join(",", cover.stream().map(Json::quote).toList())).append(']');
            byte[] bytes = utf8(text.append('}').toString());
            if (bytes.length > 512)
                throw new IllegalArgumentException("key id and covered header names are too long");
            String head = b64(bytes);
            Signature s = Signature.getInstance("Ed25519");
            s.initSign(key);
            s.update(message(head, payload));
            return head + ".." + b64(s.sign());
        }
    }

    private static void require(boolean good, String why) throws Refused {
        if (!good)
            throw new Refused("malformed", why);
    }

    private static boolean isText(Object x, int least, int most) {
        return x instanceof String s && s.length() >= least && s.length() <= most;
    }

    /** proof is null for a single signature. Otherwise its jti and ctx are added to the result. */
    private static Map<?, ?> protectedOf(byte[] bytes, byte[] proof) throws Refused {
        String text = null;
        try {
            text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (CharacterCodingException e) {
            require(false, "the protected header is not UTF-8");
        }
        require(bytes.length <= 512 && new Json(text).whole() instanceof Map, "no object of at most 512 bytes");
        Map<Object, Object> p = new LinkedHashMap<>((Map<?, ?>) new Json(text).whole());
        if (p.get("alg") instanceof String alg && !alg.equals("EdDSA") && !alg.equals("Ed25519"))
            throw new Refused("algorithm", alg);
        if (proof != null) {
            require(!p.containsKey("jti") && !p.containsKey("ctx"), "a group signature has jti and ctx in its proof only");
            p.put("jti", b64(Arrays.copyOfRange(proof, 2, 14)));
            p.put("ctx", b64(Arrays.copyOfRange(proof, 14, 46)));
        }
        List<String> crit = proof == null ? List.of("b64") : List.of("b64", "leaves");
        Object sh = p.containsKey("sh") ? p.get("sh") : List.of();
        boolean good = p.get("alg") instanceof String && Boolean.FALSE.equals(p.get("b64"))
            && crit.equals(p.get("crit")) && isText(p.get("kid"), 1, 128)
            && p.get("iat") instanceof BigDecimal iat && iat.scale() <= 0 && iat.signum() >= 0
            && iat.compareTo(BigDecimal.valueOf(1L << 53)) < 0 && isText(p.get("jti"), 16, 16)
            && isText(p.get("ctx"), 43, 43) && sh instanceof List<?> l && l.size() <= 16
            && new HashSet<>(l).size() == l.size() && l.stream().allMatch(String.class::isInstance);
        require(good, "a member of the protected header is missing or wrong");
        unb64((String) p.get("jti"));
        return p;
    }

    /** Throws Refused, or returns the protected header (kid, iat, jti, ...). */
    public static Map<?, ?> verify(byte[] signature, String topic, byte[] key, byte[] value, List<Header> headers,
                                   FindKey keys) throws Refused {
        Matcher m = SHAPE.matcher(new String(signature, StandardCharsets.ISO_8859_1));
        require(signature.length <= 1536 && m.matches(), "not a detached JWS: protected..signature");
        byte[] proof = m.group(3) == null ? null : unb64(m.group(3));
        Map<?, ?> p = protectedOf(unb64(m.group(1)), proof);
        byte[] payload = proof == null ? value : rootOf(p.get("leaves"), proof, value);
        byte[] sig = unb64(m.group(2)), ctx = unb64((String) p.get("ctx"));
        byte[] raw = keys.find((String) p.get("kid"), ((BigDecimal) p.get("iat")).longValue());
        if (raw == null)
            throw new Refused("key-unknown", (String) p.get("kid"));
        List<String> cover = new ArrayList<>();
        if (p.get("sh") instanceof List<?> l)
            l.forEach(name -> cover.add((String) name));
        if (!MessageDigest.isEqual(ctx, context(topic, key, value, headers, cover)))
            throw new Refused("context", "made for another topic, key or header value");
        try {
            byte[] x509 = ByteBuffer.allocate(X509.length + raw.length).put(X509).put(raw).array();
            PublicKey pub = KeyFactory.getInstance("Ed25519").generatePublic(new X509EncodedKeySpec(x509));
            Signature s = Signature.getInstance("Ed25519");
            s.initVerify(pub);
            s.update(message(m.group(1), payload));
            if (s.verify(sig))
                return p;
        } catch (GeneralSecurityException e) { // an S that is not canonical, a key that is none
            throw new Refused("invalid", e.getMessage());
        }
        throw new Refused("invalid", "does not fit the value and the key");
    }

    /** No node told the keys: nothing is known of the signature. Try again later. */
    public static final class KeysUnavailable extends IOException {
        private static final long serialVersionUID = 1;

        KeysUnavailable(String why) {
            super(why);
        }
    }

    /** Verifies records with the public keys that a cluster has. May be shared by threads.
     *
     * A producer's keys are asked for once in maxAge, so a revocation is seen after that time at the latest; a key
     * that is new at once. The keys of `most` producers are kept. */
    public static final class Keys {
        private static final Pattern KID = Pattern.compile("([A-Za-z0-9_.-]+)/([A-Za-z0-9_.-]+)");
        private static final int ANSWER_MAX = 1 << 20;
        private static final long AGAIN_NS = 1_000_000_000;
        private final List<String> servers;
        private final String token;
        private final Duration maxAge, timeout;
        private final int most;
        private final Map<String, Known> known = new LinkedHashMap<>();
        private SSLSocketFactory sockets; // null: the JVM's

        /** missedNs: when it was asked again for a key that was not there. */
        private record Known(Map<String, Map<?, ?>> keys, long askedNs, long missedNs) {}

        /** servers: admin addresses of one node or several; the first that answers counts. */
        public Keys(String... servers) {
            this(List.of(servers), null, Duration.ofMinutes(1), Duration.ofSeconds(5), 1000);
        }

        /** token may be null; timeout is for each server. */
        public Keys(List<String> servers, String token, Duration maxAge, Duration timeout, int most) {
            this.servers = List.copyOf(servers);
            this.token = token;
            this.maxAge = maxAge;
            this.timeout = timeout;
            this.most = most;
        }

        /** Trusts the authorities in a PEM file for https://, in place of the JVM's. */
        public Keys caFile(Path path) throws IOException, GeneralSecurityException {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            try (InputStream in = Files.newInputStream(path)) {
                for (var certificate : CertificateFactory.getInstance("X.509").generateCertificates(in))
                    store.setCertificateEntry("ca" + store.size(), certificate);
            }
            if (store.size() == 0)
                throw new GeneralSecurityException(path + " contains no certificate");
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return tls(context);
        }

        /** Uses these TLS settings for https://, for example with a client certificate. */
        public synchronized Keys tls(SSLContext context) {
            sockets = context.getSocketFactory();
            return this;
        }

        /** Verifies a record as a consumer got it, with its signature among its headers. Returns the signature's
         * protected header: kid says who wrote the record, iat when. */
        public Map<?, ?> verify(String topic, byte[] key, byte[] value, List<Header> headers)
            throws Refused, KeysUnavailable {
            List<Header> found = headers.stream().filter(h -> h.name().equals(HEADER)).toList();
            if (found.size() != 1)
                throw new Refused(found.isEmpty() ? "missing" : "duplicate", found.size() + " headers " + HEADER);
            byte[] signature = found.get(0).value();
            Exception[] why = new Exception[1];
            try {
                return WritSign.verify(signature == null ? new byte[0] : signature, topic, key, value, headers,
                    (kid, iatMs) -> {
                        try {
                            return find(kid, iatMs);
                        } catch (Refused | KeysUnavailable e) {
                            why[0] = e;
                            return null;
                        }
                    });
            } catch (Refused e) {
                if (why[0] instanceof KeysUnavailable unavailable)
                    throw unavailable;
                throw why[0] instanceof Refused refused ? refused : e;
            }
        }

        private byte[] find(String kid, long iatMs) throws Refused, KeysUnavailable {
            Matcher m = KID.matcher(kid);
            if (!m.matches() || m.group(1).equals(".") || m.group(1).equals(".."))
                return null;
            Map<?, ?> key = key(m.group(1), m.group(2));
            if (key == null)
                return null;
            if (iatMs >= ms(key, "revoked_at", Long.MAX_VALUE))
                throw new Refused("key-revoked", kid + " was revoked before this was signed");
            if (iatMs < ms(key, "not_before", 0) || iatMs > ms(key, "not_after", Long.MAX_VALUE))
                throw new Refused("key-inactive", kid + " was not valid when this was signed");
            return unb64((String) key.get("public_key"));
        }

        private static long ms(Map<?, ?> key, String name, long standard) {
            return key.get(name) instanceof String text ? Instant.parse(text).toEpochMilli() : standard;
        }

        private synchronized Map<?, ?> key(String producer, String id) throws KeysUnavailable {
            long now = System.nanoTime();
            Known k = known.get(producer);
            if (k == null || now - k.askedNs() >= maxAge.toNanos())
                k = remember(producer, new Known(ask(producer), now, now - AGAIN_NS));
            else if (!k.keys().containsKey(id) && now - k.missedNs() >= AGAIN_NS) // it may be new
                k = remember(producer, new Known(ask(producer), now, now));
            return k.keys().get(id);
        }

        private Known remember(String producer, Known k) {
            known.remove(producer); // to the end: the oldest go first
            known.put(producer, k);
            if (known.size() > most)
                known.remove(known.keySet().iterator().next());
            return k;
        }

        private Map<String, Map<?, ?>> ask(String producer) throws KeysUnavailable {
            List<String> faults = new ArrayList<>();
            for (String server : servers) {
                try {
                    return askServer(server.replaceAll("/+$", "") + "/v1/producers/" + producer + "/keys");
                } catch (IOException | Refused | RuntimeException e) {
                    faults.add(server + ": " + e.getMessage());
                }
            }
            throw new KeysUnavailable(faults.isEmpty() ? "no server was named" : String.join("; ", faults));
        }

        private Map<String, Map<?, ?>> askServer(String url) throws IOException, Refused {
            HttpURLConnection http = (HttpURLConnection) URI.create(url).toURL().openConnection();
            if (sockets != null && http instanceof HttpsURLConnection https)
                https.setSSLSocketFactory(sockets);
            http.setInstanceFollowRedirects(false); // the token goes to the servers that were named
            http.setConnectTimeout((int) timeout.toMillis());
            http.setReadTimeout((int) timeout.toMillis());
            if (token != null)
                http.setRequestProperty("Authorization", "Bearer " + token);
            Map<String, Map<?, ?>> keys = new LinkedHashMap<>();
            if (http.getResponseCode() == 404)
                return keys; // no such producer
            if (http.getResponseCode() != 200)
                throw new IOException("status " + http.getResponseCode());
            try (InputStream in = http.getInputStream()) {
                Map<?, ?> told = (Map<?, ?>) new Json(new String(in.readNBytes(ANSWER_MAX), StandardCharsets.UTF_8)).whole();
                for (Object key : (List<?>) told.get("items"))
                    keys.put((String) ((Map<?, ?>) key).get("id"), (Map<?, ?>) key);
            }
            return keys;
        }
    }

    /** What to do about a record that was not accepted. */
    public enum Action {
        /** Another record of its batch was at fault. */
        AGAIN,
        /** The cluster could not take it now. */
        LATER,
        /** One of those that were sent together is at fault. */
        ONE_BY_ONE,
        /** This producer is at its end. */
        NEW_PRODUCER,
        /** It breaks the contract, and will tomorrow. */
        DEAD_LETTER,
        /** It is stored already. */
        NEVER,
        /** The client hides the reason: `writ rejections` has it. */
        ASK_THE_LEDGER,
        /** Keys, grants, clocks or topics: a person must change something. */
        STOP;

        /** May the same record be accepted when it is sent again? */
        public boolean retry() {
            return compareTo(NEW_PRODUCER) <= 0;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /** What the broker said: code is the verdict ("payload.invalid", docs/reference/verdicts.md), path the place in the record,
     * version the contract's. Empty where the client does not tell it. */
    public record Refusal(Action action, String code, String path, String detail, String topic, int version) {}

    // Generated from the broker's table by make-verdicts.
    private static final String VERDICTS_FAMILIES = "access|catalogue|header|key|object|once|payload|rate|record|rule|schema|"
        + "signature|timestamp|tombstone|topic|type|write";
    private static final String VERDICTS_DEAD_LETTER = "header|key|once|payload|record|rule|object.invalid|object.not-allowed";
    private static final String VERDICTS_LATER = "catalogue|rate";
    private static final String VERDICTS_NEVER = "signature.replayed";
    // End of the generated lists.
    private static final String MESSAGE = "(?<![\\w.-])((?:%s)\\.[a-z-]+)(?: at (.+?))?: (.*?)"
        + "(?: \\((?:contract|topic) ([\\w.-]+)(?: v(\\d+))?\\))%s\\s*$";
    private static final Pattern VERDICT = Pattern.compile(MESSAGE.formatted(VERDICTS_FAMILIES, "?"), Pattern.DOTALL);
    /** A family of a later release is recognized by the contract or topic at the end of its message. */
    private static final Pattern NEWER_VERDICT = Pattern.compile(MESSAGE.formatted("[a-z]+", ""), Pattern.DOTALL);
    private static final Set<Integer> RETRIABLE =
        Set.of(2, 5, 6, 7, 8, 13, 19, 20, 41, 56, 74, 75, 89, 100, -184, -185, -187, -192, -195);

    /** Takes what a future of the Java client threw. */
    public static Refusal refusal(Throwable error) {
        Throwable e = error instanceof ExecutionException && error.getCause() != null ? error.getCause() : error;
        int number = 0;
        for (Class<?> c = e.getClass(); c != null && number == 0; c = c.getSuperclass())
            number = switch (c.getSimpleName()) { // the client's classes are not needed here
            case "InvalidRecordException" -> 87;
            case "RecordTooLargeException" -> 10;
            case "OutOfOrderSequenceException", "ProducerFencedException", "InvalidProducerEpochException" -> 47;
            case "RetriableException", "TimeoutException" -> 7;
            default -> 0;
            };
        return refusal(number, e.getMessage(), 1);
    }

    /** Takes Kafka's error number, the client's words, and how many records share this outcome. */
    public static Refusal refusal(int number, String message, int together) {
        String text = message == null ? "" : message;
        Matcher m = (VERDICT.matcher(text).find() ? VERDICT : NEWER_VERDICT).matcher(text);
        String[] part = {"", "", "", "", "0"};
        for (int i = 0, n = m.find() ? part.length : 0; i < n; i++)
            part[i] = m.group(i + 1) == null ? part[i] : m.group(i + 1);
        return new Refusal(action(number, text, part[0], together), part[0], part[1], part[2], part[3],
            Integer.parseInt(part[4]));
    }

    private static boolean listed(String names, String verdict) {
        return Arrays.stream(names.split("\\|")).anyMatch(name -> verdict.equals(name) || verdict.startsWith(name + "."));
    }

    private static Action action(int number, String text, String verdict, int together) {
        if (text.contains("part of a batch") || number == -138)
            return Action.AGAIN;
        if (together > 1 && (number == 10 || number == 87))
            return Action.ONE_BY_ONE;
        if (listed(VERDICTS_NEVER, verdict))
            return Action.NEVER;
        if (listed(VERDICTS_DEAD_LETTER, verdict))
            return Action.DEAD_LETTER;
        if (!verdict.isEmpty())
            return listed(VERDICTS_LATER, verdict) ? Action.LATER : Action.STOP;
        return switch (number) {
        case 87, -1 -> Action.ASK_THE_LEDGER; // -1: clients that do not know 87
        case 10 -> Action.DEAD_LETTER;
        case 45, 47, 59, -150 -> Action.NEW_PRODUCER;
        default -> RETRIABLE.contains(number) ? Action.LATER : Action.STOP;
        };
    }

    /** A strict reader of small JSON texts: Map, List, String, BigDecimal, Boolean or null. */
    static final class Json {
        private static final int DEPTH_MAX = 8;
        private static final Pattern NUMBER = Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]{1,4})?");
        private final String s;
        private int at, depth;

        Json(String text) {
            s = text;
        }

        Object whole() throws Refused {
            at = depth = 0;
            Object value = value();
            blanks();
            require(at == s.length(), "bytes behind the JSON text");
            return value;
        }

        private void blanks() {
            while (at < s.length() && " \t\r\n".indexOf(s.charAt(at)) >= 0)
                at++;
        }

        private boolean take(String word) {
            blanks();
            boolean there = s.startsWith(word, at);
            at += there ? word.length() : 0;
            return there;
        }

        private Object value() throws Refused {
            blanks();
            require(at < s.length() && depth < DEPTH_MAX, "JSON that ends early, or is nested too deep");
            switch (s.charAt(at)) {
            case '{':
                return object();
            case '[':
                return array();
            case '"':
                return string();
            default:
                break;
            }
            if (take("true"))
                return true;
            if (take("false"))
                return false;
            if (take("null"))
                return null;
            Matcher m = NUMBER.matcher(s).region(at, s.length());
            require(m.lookingAt(), "not JSON");
            at = m.end();
            return new BigDecimal(m.group());
        }

        private Object object() throws Refused {
            Map<String, Object> o = new LinkedHashMap<>();
            depth++;
            at++;
            for (boolean more = !take("}"); more; more = !take("}")) {
                require(o.isEmpty() || take(","), "no comma between members");
                blanks();
                require(at < s.length() && s.charAt(at) == '"', "no member name");
                String name = string();
                require(take(":") && !o.containsKey(name), "no colon, or a member twice");
                o.put(name, value());
            }
            depth--;
            return o;
        }

        private Object array() throws Refused {
            List<Object> a = new ArrayList<>();
            depth++;
            at++;
            for (boolean more = !take("]"); more; more = !take("]")) {
                require(a.isEmpty() || take(","), "no comma between values");
                a.add(value());
            }
            depth--;
            return a;
        }

        private String string() throws Refused {
            StringBuilder b = new StringBuilder();
            for (at++; at < s.length() && s.charAt(at) != '"'; at++) {
                char c = s.charAt(at);
                require(c >= 0x20, "a control character in a string");
                b.append(c == '\\' ? escape() : c);
            }
            require(at < s.length(), "a string without an end");
            at++;
            String text = b.toString();
            require(StandardCharsets.UTF_8.newEncoder().canEncode(text), "a lone surrogate");
            return text;
        }

        private char escape() throws Refused {
            at++;
            int which = at < s.length() ? "\"\\/bfnrt".indexOf(s.charAt(at)) : -1;
            if (which >= 0)
                return "\"\\/\b\f\n\r\t".charAt(which);
            require(s.startsWith("u", at) && s.length() > at + 4
                        && s.substring(at + 1, at + 5).matches("[0-9A-Fa-f]{4}"), "an unknown escape");
            at += 4;
            return (char) Integer.parseInt(s.substring(at - 3, at + 1), 16);
        }

        /** As the other helpers write: escaped only where JSON demands it. */
        static String quote(String text) {
            StringBuilder b = new StringBuilder("\"");
            for (char c : text.toCharArray()) {
                int which = "\"\\\b\f\n\r\t".indexOf(c);
                if (which >= 0)
                    b.append('\\').append("\"\\bfnrt".charAt(which));
                else if (c < 0x20)
                    b.append(String.format("\\u%04x", (int) c));
                else
                    b.append(c);
            }
            return b.append('"').toString();
        }
    }
}
