import java.io.FileReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/** Where the cluster is, and one line of JSON for each step (../README.md). */
final class Steps {
    static final String BOOTSTRAP = System.getenv("CLIENTS_BOOTSTRAP");
    static final String PREFIX = System.getenv("CLIENTS_PREFIX");
    static final int RECORDS = Integer.parseInt(System.getenv("CLIENTS_RECORDS"));
    static final String PLAIN_TOPIC = System.getenv("CLIENTS_PLAIN_TOPIC");
    static final String SPLIT_TOPIC = System.getenv("CLIENTS_SPLIT_TOPIC");
    static final Properties SECURITY = security();
    static final int PATIENCE_S = 60;
    private static final String WANTED = System.getenv().getOrDefault("CLIENTS_STEPS", "");

    /** The step cannot be done with this client, and why. */
    static final class Skip extends RuntimeException {
        Skip(String why) {
            super(why);
        }
    }

    interface Act {
        String run() throws Exception;
    }

    private Steps() {
    }

    /** How to log in (doors.py); nothing: not at all. */
    private static Properties security() {
        Properties p = new Properties();
        if (System.getenv("CLIENTS_PROPERTIES") != null) {
            try (var file = new FileReader(System.getenv("CLIENTS_PROPERTIES"))) {
                p.load(file);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return p;
    }

    static void check(boolean good, String what) {
        if (!good) {
            throw new IllegalStateException(what);
        }
    }

    static void until(BooleanSupplier done, String what) throws InterruptedException {
        long end = System.nanoTime() + PATIENCE_S * 1_000_000_000L;
        while (!done.getAsBoolean()) {
            check(System.nanoTime() < end, what + ": not within " + PATIENCE_S + " s");
            Thread.sleep(20);
        }
    }

    /** Does one step; what it returns is the detail. The driver looks up topic and codec, unless null. */
    static void step(String name, String topic, String codec, Act act) {
        if (!WANTED.isBlank() && !List.of(WANTED.split(" ")).contains(name)) {
            return;
        }
        long began = System.nanoTime();
        Map<String, String> line = new TreeMap<>();
        try {
            line.put("detail", quote(act.run()));
            line.put("ok", "true");
        } catch (Skip why) {
            line.put("skip", quote(why.getMessage()));
        } catch (Exception e) {
            e.printStackTrace();
            line.put("detail", quote(e.toString()));
            line.put("ok", "false");
        }
        if (topic != null) {
            line.put("topic", quote(topic));
        }
        if (codec != null) {
            line.put("codec", quote(codec));
        }
        line.put("s", String.valueOf((System.nanoTime() - began) / 100_000_000 / 10.0));
        StringBuilder text = new StringBuilder("{\"step\": " + quote(name));
        line.forEach((member, value) -> text.append(", \"").append(member).append("\": ").append(value));
        System.out.println(text.append('}'));
        System.out.flush();
    }

    static void say(String step, boolean ok, String detail) {
        System.out.println("{\"step\": " + quote(step) + ", \"ok\": " + ok + ", \"detail\": " + quote(detail) + "}");
    }

    private static String quote(String text) {
        StringBuilder out = new StringBuilder("\"");
        for (char c : text.substring(0, Math.min(text.length(), 600)).toCharArray()) {
            out.append(c == '"' || c == '\\' ? "\\" + c : c < ' ' ? String.format("\\u%04x", (int) c) : c);
        }
        return out.append('"').toString();
    }

    /** Kills the node that coordinates a group (kill GROUP), or starts it again (start). Its words. */
    static String hurt(String... words) throws IOException, InterruptedException {
        String[] command = new String[words.length + 1];
        command[0] = System.getenv("CLIENTS_HURT");
        System.arraycopy(words, 0, command, 1, words.length);
        Process process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
        String said = new String(process.getInputStream().readAllBytes()).strip();
        check(process.waitFor() == 0, String.join(" ", command) + " failed");
        return said;
    }

    /** A value that the contract accepts, unless the total is negative. */
    static byte[] order(int number, int total) {
        return ("{\"id\": \"o-" + number + "\", \"total\": " + total + "}").getBytes();
    }
}
