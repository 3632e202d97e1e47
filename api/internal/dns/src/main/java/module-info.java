/** Services and addresses from DNS. */
module io.quorate.api.dns {
    requires java.naming;

    exports io.quorate.api.dns;
}
