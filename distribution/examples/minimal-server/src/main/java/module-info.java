/** The providers need no {@code requires}: they are bound as services. */
module com.example.server {
    requires io.quorate.server;
}
