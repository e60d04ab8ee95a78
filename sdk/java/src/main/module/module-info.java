/** The Java library for Ballast. It is open, because Gson and mocking tools use reflection. */
@SuppressWarnings("requires-automatic") // Debian's Gson has no descriptor
open module io.github.ballastdb {
  requires com.google.gson;
  requires java.net.http;

  exports io.github.ballastdb;
  exports io.github.ballastdb.exception;
  exports io.github.ballastdb.model;
  exports io.github.ballastdb.param;
}
