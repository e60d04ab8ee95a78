package io.github.ballastdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Serializable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** The fields of a request. They are immutable, so you can send them again. */
public abstract class Params implements Serializable {
  private static final long serialVersionUID = 8581534945469519708L;

  private static final Set<String> FREE_TEXT =
      Set.of(
          "reference",
          "refund_reference",
          "reason",
          "made_by",
          "worker",
          "labels",
          "if_labels",
          "text",
          "search",
          "words",
          "without_label");

  private final Map<String, Object> fields;

  protected Params(Map<String, Object> fields) {
    this.fields = Map.copyOf(fields);
  }

  /** Returns a copy of the fields, by their names in the HTTP API. */
  public Map<String, Object> fields() {
    return new TreeMap<>(fields);
  }

  /** Compares the fields. As with BigDecimal, 1.0 differs from 1.00. */
  @Override
  public boolean equals(Object other) {
    return other instanceof Params that
        && getClass() == that.getClass()
        && fields.equals(that.fields);
  }

  @Override
  public int hashCode() {
    return fields.hashCode();
  }

  @Override
  public String toString() {
    return getClass().getSimpleName() + fields();
  }

  @SuppressWarnings("unchecked")
  protected <T> T get(String name) {
    return (T) fields.get(name);
  }

  protected <B extends Builder<B>> B copyTo(B builder) {
    builder.fields().putAll(fields);
    return builder;
  }

  /** Refuses null, because a capture without its amount would take the whole hold. */
  public abstract static class Builder<B> {
    private final Map<String, Object> fields = new TreeMap<>();

    protected Map<String, Object> fields() {
      return fields;
    }

    @SuppressWarnings("unchecked")
    protected B set(String name, Object value) {
      Objects.requireNonNull(value, () -> name + " is null. Give a value, or do not set it.");
      fields.put(name, copy(name, value));
      return (B) this;
    }

    /**
     * Java would send "?" for half of a surrogate pair, so two ids would become one. Free text gets
     * U+FFFD instead, because it must not cost a charge.
     */
    private static Object copy(String name, Object value) {
      if (value instanceof List<?> list) {
        return List.copyOf(list.stream().map(one -> copy(name, one)).toList());
      } else if (value instanceof Map<?, ?> map) {
        var copy = new HashMap<Object, Object>();
        map.forEach((key, one) -> copy.put(copy("A key of " + name, key), copy(name, one)));
        return Map.copyOf(copy);
      } else if (!(value instanceof String text) || UTF_8.newEncoder().canEncode(text)) {
        return value;
      }
      Route.require(
          FREE_TEXT.contains(name),
          name + " has half of a surrogate pair. Cut a text only between whole characters.");
      return value.toString().replaceAll("\\p{Cs}", Character.toString(0xfffd));
    }
  }
}
