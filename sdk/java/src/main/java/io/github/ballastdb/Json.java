package io.github.ballastdb;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonDeserializer;
import com.google.gson.JsonSerializer;
import io.github.ballastdb.model.Problem;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Writes and reads values in the form of the HTTP API. */
final class Json {
  static final Gson GSON =
      new GsonBuilder()
          .disableHtmlEscaping()
          .registerTypeAdapter(BigDecimal.class, writer(BigDecimal::toPlainString))
          .registerTypeAdapter(Instant.class, writer(Instant::toString))
          .registerTypeAdapter(Instant.class, reader(Instant::parse))
          .registerTypeAdapter(Duration.class, writer(Json::formatDuration))
          .registerTypeAdapter(Duration.class, reader(Json::parseDuration))
          .registerTypeHierarchyAdapter(Params.class, writer(Params::fields))
          .create();

  private static final Pattern TERM = Pattern.compile("([\\d.]+)([mnµ]?s|[dhm])");
  private static final Map<String, Double> NANOS =
      Map.of("ns", 1.0, "µs", 1e3, "ms", 1e6, "s", 1e9, "m", 60e9, "h", 3600e9, "d", 86400e9);

  private Json() {}

  private static <T> JsonSerializer<T> writer(Function<T, Object> write) {
    return (value, type, context) -> context.serialize(write.apply(value));
  }

  private static <T> JsonDeserializer<T> reader(Function<String, T> read) {
    return (json, type, context) -> read.apply(json.getAsString());
  }

  /** Leaves the range to the member. An overflow here would lose the outcomes of a whole list. */
  private static String formatDuration(Duration duration) {
    BigDecimal nanos = BigDecimal.valueOf(duration.getSeconds()).movePointRight(9);
    return nanos.add(BigDecimal.valueOf(duration.getNano())) + "ns";
  }

  private static Duration parseDuration(String text) {
    long nanos = 0;
    for (var term = TERM.matcher(text); term.find(); ) {
      nanos += Math.round(Double.parseDouble(term.group(1)) * NANOS.get(term.group(2)));
    }
    return Duration.ofNanos(text.startsWith("-") ? -nanos : nanos);
  }

  /** Returns the library's own words in the form of a member's error. The id may be null. */
  static Problem problem(String code, String id, String detail) {
    var json = GSON.toJsonTree(Map.of("code", code, "detail", detail)).getAsJsonObject();
    json.addProperty("operation", id);
    return GSON.fromJson(json, Problem.class);
  }
}
