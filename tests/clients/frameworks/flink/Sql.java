import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.TableEnvironment;

/** Sql FILE: runs the statements of FILE in a local Flink cluster, as Flink's SQL client does. */
public final class Sql {
    private static final Pattern SET = Pattern.compile("SET '(.+)' = '(.*)'");

    private Sql() {}

    public static void main(String[] words) throws Exception {
        String[] statements = Files.readString(Path.of(words[0])).strip().split("(?m);$\\s*");
        Map<String, String> settings = new HashMap<>();
        for (String statement : statements) {
            Matcher set = SET.matcher(statement);
            if (set.matches())
                settings.put(set.group(1), set.group(2));
        }
        TableEnvironment tables = TableEnvironment.create(Configuration.fromMap(settings));
        for (String statement : statements)
            if (!SET.matcher(statement).matches())
                tables.executeSql(statement).await();
    }
}
