package io.github.ballastdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** A route of the HTTP API. It turns the fields of a call into a request. */
record Route(String name, Kind kind, String template) {
  /** Operations have ids and attempts. Other changes have only an id, or are safe without one. */
  enum Kind {
    READ,
    PREVIEW,
    OPERATION,
    KEYED,
    REPEATABLE
  }

  /** A request without a body is a GET. */
  record Request(String target, String body, Map<String, String> headers) {}

  static final String BATCH = "/v1/batch";
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)}");
  private static final int MAX_TARGET = 16 * 1024;

  boolean changes() {
    return kind != Kind.READ && kind != Kind.PREVIEW;
  }

  /** Puts even a single operation into a batch, because the JDK sends only ASCII in a header. */
  Request join(List<Request> requests) {
    var body = new StringJoiner(",", "{\"requests\":[", "]}");
    requests.forEach(one -> body.add(one.body()));
    return kind == Kind.OPERATION ? new Request(BATCH, body.toString(), Map.of()) : requests.get(0);
  }

  /** For an operation, the body is an element of a batch. */
  Request request(Map<String, Object> given, String id, long attempt) {
    var fields = new TreeMap<>(given);
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    String path = template;
    var placeholder = PLACEHOLDER.matcher(template);
    if (placeholder.find()) {
      String segment = escape(fields.remove(placeholder.group(1)));
      boolean survivesProxies = kind == Kind.OPERATION || segment.matches("\\w[\\w.-]*");
      path = placeholder.replaceFirst(survivesProxies ? segment : "-");
      if (!survivesProxies) {
        query.add("id=" + segment);
      }
    }
    if (kind == Kind.OPERATION) {
      var only = Map.of("path", path, "key", id, "attempt", attempt, "body", fields);
      return new Request(BATCH, Json.GSON.toJson(only), Map.of());
    }
    if (kind == Kind.READ) {
      fields.forEach((field, value) -> query.add(parameter(field, value)));
      require(query.length() <= MAX_TARGET, "The URL is too long. Ask for less in one call.");
      return new Request(path + query, null, Map.of());
    }
    var headers = new TreeMap<String, String>();
    if (id != null) {
      require(id.matches("[ -~]*"), "The id of " + name + " must be ASCII.");
      headers.put("Idempotency-Key", id);
      headers.put("Idempotency-Attempt", Long.toString(attempt));
    }
    return new Request(path + query, Json.GSON.toJson(fields), headers);
  }

  private static String parameter(String name, Object value) {
    if (value instanceof Map<?, ?> labels) {
      var pairs = labels.entrySet().stream().map(label -> label.getKey() + "=" + label.getValue());
      return parameter("label", pairs.toList());
    }
    List<?> values = value instanceof List<?> list ? list : List.of(value);
    require(!values.isEmpty(), name + " is empty, which would select everything.");
    return String.join("&", values.stream().map(one -> name + "=" + escape(one)).toList());
  }

  private static String escape(Object value) {
    return URLEncoder.encode(Json.GSON.toJsonTree(value).getAsString(), UTF_8).replace("+", "%20");
  }

  static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }
}
