package io.github.ballastdb;

import static io.github.ballastdb.Route.require;
import static java.lang.System.Logger.Level.WARNING;

import com.google.gson.JsonObject;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Makes the calls of the generated methods. It asks for a deadline when a call begins. Unless the
 * home is null, the calls go to no other cluster.
 */
record Transport(Members members, LongSupplier deadline, AroundCall hook, Home home) {
  private static final System.Logger LOG = System.getLogger("io.github.ballastdb");

  <T> T call(Route route, Map<String, Object> fields, Class<T> type) {
    boolean hasId = route.kind() != Route.Kind.READ && route.kind() != Route.Kind.REPEATABLE;
    String id = hasId ? fixId((String) fields.remove("id")) : null;
    var call = new Call(members, route, deadline.getAsLong());
    String owner = route.name().equals("getAccount") ? "id" : "debit_account";
    String account = (String) fields.getOrDefault("account", fields.get(owner));
    var last = inHook(route, id, account, () -> call.run(tries(route, id, fields)));
    logWarnings(account, last.body.getAsJsonObject("effect"));
    return Json.GSON.fromJson(last.body, type);
  }

  private Tries tries(Route route, String id, Map<String, Object> fields) {
    var tries = new Tries(route, id, fields);
    tries.begunIn = home;
    return tries;
  }

  private static void logWarnings(String account, JsonObject effect) {
    if (effect == null || !effect.has("warnings")) {
      return;
    }
    for (var warning : effect.getAsJsonArray("warnings")) {
      LOG.log(WARNING, "Account {0}: {1}", account, warning.getAsString());
    }
  }

  <T> T inHook(Route route, String id, String account, Supplier<T> call) {
    var answer = new AtomicReference<T>();
    var failure = new AtomicReference<RuntimeException>();
    Runnable once =
        () -> {
          try {
            if (answer.get() == null && failure.get() == null) {
              answer.set(call.get());
            }
          } catch (RuntimeException e) {
            failure.set(e);
          }
          if (failure.get() != null) {
            throw failure.get();
          }
        };
    hook.around(route.name(), id, account, once);
    once.run(); // a hook that swallows an exception must not make the call look done
    return answer.get();
  }

  static String fixId(String given) {
    String id = Objects.requireNonNullElseGet(given, Ballast::newId);
    // A member would remove the spaces, and so name another change.
    require(!id.isEmpty() && id.equals(id.trim()), "The id is empty, or has a space at an end.");
    return id;
  }
}
