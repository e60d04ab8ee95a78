package io.github.ballastdb;

import static io.github.ballastdb.Route.require;

import com.google.gson.JsonObject;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/** Makes the calls of the generated methods. It asks for a deadline when a call begins. */
record Transport(Members members, LongSupplier deadline, AroundCall hook) {
  <T> T call(Route route, Map<String, Object> fields, Class<T> type) {
    String id = takeId(route, fields);
    boolean retryRefused = Boolean.TRUE.equals(fields.remove("retry_refused"));
    var call = new Call(members, route, id, deadline.getAsLong());
    var answer = new AtomicReference<JsonObject>();
    var failure = new AtomicReference<RuntimeException>();
    Runnable once =
        () -> {
          try {
            if (answer.get() == null && failure.get() == null) {
              answer.set(call.run(fields, retryRefused).body);
            }
          } catch (RuntimeException e) {
            failure.set(e);
          }
          if (failure.get() != null) {
            throw failure.get();
          }
        };
    String owner = route.name().equals("getAccount") ? "id" : "debit_account";
    hook.around(route.name(), id, (String) fields.getOrDefault("account", fields.get(owner)), once);
    once.run(); // a hook that swallows an exception must not make the call look done
    return Json.GSON.fromJson(answer.get(), type);
  }

  private static String takeId(Route route, Map<String, Object> fields) {
    if (route.kind() == Route.Kind.READ || route.kind() == Route.Kind.REPEATABLE) {
      return null;
    }
    String id = Objects.requireNonNullElseGet((String) fields.remove("id"), Ballast::newId);
    // A member would remove the spaces, and so name another change.
    require(!id.isEmpty() && id.equals(id.trim()), "The id is empty, or has a space at an end.");
    return id;
  }
}
