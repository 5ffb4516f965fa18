package harness;

/** A mistake in the driver or its input. Any other exception is blamed on the library. */
public class DriverError extends Error {
    public DriverError(String problem) {
        super(problem);
    }
}
