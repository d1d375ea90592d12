/** An error whose message is written for the user. */
final class Refusal extends Exception {
  Refusal(String message) {
    super(message);
  }

  static String causeOf(Throwable error) {
    return error.getCause() == null ? error.getClass().getSimpleName() + ": " + error.getMessage() : causeOf(error.getCause());
  }
}
