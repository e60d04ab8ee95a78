package io.github.ballastdb;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A list that fetches its pages while you iterate. Each page is retried like any read. */
public class Pages<T, P> implements Iterable<T> {
  private final Supplier<Stream<P>> pages;
  private final Function<P, List<T>> items;

  Pages(
      Transport via,
      Route route,
      Map<String, Object> query,
      Class<P> type,
      Function<P, List<T>> items) {
    this.pages = () -> read(via, route, query).map(page -> Json.GSON.fromJson(page, type));
    this.items = items;
  }

  /** Returns whole answers, each with the position of the next page. A page may be empty. */
  public Stream<P> pages() {
    return pages.get();
  }

  /** Returns the items of all pages. */
  public Stream<T> stream() {
    return pages().flatMap(page -> items.apply(page).stream());
  }

  @Override
  public Iterator<T> iterator() {
    return stream().iterator();
  }

  private static Stream<JsonObject> read(Transport via, Route route, Map<String, Object> first) {
    var query = new TreeMap<>(first);
    Supplier<JsonObject> fetch = () -> via.call(route, query, JsonObject.class);
    return Stream.iterate(fetch.get(), Objects::nonNull, p -> turn(query, p) ? fetch.get() : null);
  }

  /** Sets the query to the next page, and reports whether there is one. */
  private static boolean turn(Map<String, Object> query, JsonObject page) {
    for (String position : List.of("page_token", "before_sequence", "after_sequence")) {
      var next = page.get("next_" + position);
      if (next != null && !List.of("0", "\"\"").contains(next.toString())) {
        query.put(position, next.getAsString());
        return true;
      }
    }
    return false;
  }

  /** Returns all pages of a search as one answer. */
  static <P> P join(Transport via, Route route, Map<String, Object> query, Class<P> type) {
    query.putIfAbsent("page_size", 1000);
    List<JsonObject> pages = read(via, route, query).toList();
    JsonObject all = pages.get(pages.size() - 1);
    for (String name : List.of("entries", "refusals")) {
      var list = new JsonArray();
      pages.forEach(page -> list.addAll(page.getAsJsonArray(name)));
      all.add(name, list);
    }
    all.addProperty("incomplete", pages.stream().anyMatch(p -> p.get("incomplete").getAsBoolean()));
    return Json.GSON.fromJson(all, type);
  }
}
