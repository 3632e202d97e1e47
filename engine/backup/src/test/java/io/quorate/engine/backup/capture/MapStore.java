package io.quorate.engine.backup.capture;

import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.Listing;
import io.quorate.spi.backup.ObjectNames;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** A backup store on a map, which several instances may share. */
public class MapStore implements BackupStore {
    public final NavigableMap<String, byte[]> objects;

    public MapStore() {
        this(new TreeMap<>());
    }

    MapStore(NavigableMap<String, byte[]> objects) {
        this.objects = objects;
    }

    @Override
    public void put(String name, byte[] content) throws IOException {
        objects.put(ObjectNames.requireValid(name), content.clone());
    }

    @Override
    public Optional<byte[]> get(String name) throws IOException {
        return Optional.ofNullable(objects.get(name)).map(byte[]::clone);
    }

    @Override
    public Listing list(String directory) throws IOException {
        String prefix = directory.isEmpty() ? "" : directory + "/";
        List<Listing.Entry> entries = new ArrayList<>();
        List<String> directories = new ArrayList<>();
        String name = objects.ceilingKey(prefix);
        while (name != null && name.startsWith(prefix)) {
            int slash = name.indexOf('/', prefix.length());
            if (slash < 0) {
                entries.add(
                        new Listing.Entry(
                                name.substring(prefix.length()), objects.get(name).length));
                name = objects.higherKey(name);
            } else {
                directories.add(name.substring(prefix.length(), slash));
                name = objects.ceilingKey(name.substring(0, slash) + (char) ('/' + 1));
            }
        }
        return new Listing(entries, directories);
    }

    @Override
    public void delete(String name) throws IOException {
        objects.remove(name);
    }

    @Override
    public void close() {}
}
