/** A template for a discovery plugin. */
module com.example.discovery {
    requires io.quorate.spi.extension;

    provides io.quorate.spi.discovery.DiscoveryProvider with
            com.example.discovery.DirectoryDiscovery;
}
