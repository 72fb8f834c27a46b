import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.node.MetadataImageNode;
import org.apache.kafka.image.node.MetadataNode;
import org.apache.kafka.metadata.util.BatchFileReader;

/**
 * Loads a metadata snapshot into Kafka's image, and prints what "find /image" prints in kafka-metadata-shell: MetadataPaths SNAPSHOT
 * The shell itself loads on other threads, and sometimes waits for them forever.
 */
public class MetadataPaths {
    public static void main(String[] args) throws Exception {
        var delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        try (var reader = new BatchFileReader.Builder().setPath(args[0]).build()) {
            while (reader.hasNext()) {
                var next = reader.next();
                if (!next.isControl()) for (var record : next.batch().records()) delta.replay(record.message());
            }
        }
        delta.finishSnapshot();
        print("/image", new MetadataImageNode(delta.apply(MetadataProvenance.EMPTY)));
    }

    private static void print(String path, MetadataNode node) {
        System.out.println(path);
        if (node.isDirectory()) for (var name : node.childNames()) print(path + "/" + name, node.child(name));
    }
}
