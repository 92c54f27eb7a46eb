/* See run. */
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;

public final class Verify {
    private Verify() {}

    public static void main(String[] args) throws WritSign.Refused {
        var headers = List.of(new WritSign.Header(WritSign.HEADER, args[1].getBytes(StandardCharsets.UTF_8)));
        for (String file : List.of(args).subList(2, args.length)) {
            try {
                var keys = new WritSign.Keys(List.of(args[0]), null, Duration.ofMinutes(1), Duration.ofMinutes(1), 1);
                if (!file.equals("-"))
                    keys.caFile(Path.of(file));
                System.out.println(keys.verify("shop.orders", null, new byte[] {'v'}, headers).get("kid"));
            } catch (IOException | GeneralSecurityException e) {
                System.out.println("failed");
            }
        }
    }
}
