import java.io.FileOutputStream;
import java.util.Collections;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.apache.flink.shaded.asm9.org.objectweb.asm.*;
import org.apache.flink.shaded.asm9.org.objectweb.asm.commons.*;

/** FROM TO: copies Flink's connector, which was built for the shaded client 3.0, so that it links with a Pulsar 4 installation. */
public class AdaptConnector {
  public static void main(String[] args) throws Exception {
    try (var from = new ZipFile(args[0]); var to = new ZipOutputStream(new FileOutputStream(args[1]))) {
      for (ZipEntry entry : Collections.list(from.entries())) {
        byte[] bytes = from.getInputStream(entry).readAllBytes();
        to.putNextEntry(new ZipEntry(entry.getName()));
        to.write(entry.getName().endsWith(".class") ? adapt(bytes) : bytes);
      }
    }
  }

  static byte[] adapt(byte[] original) {
    var writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    var unshade = new Remapper() {
      @Override public String map(String name) { return name.replace("org/apache/pulsar/shade/", ""); }
    };
    new ClassReader(original).accept(new ClassRemapper(writer, unshade) {
      @Override protected MethodVisitor createMethodRemapper(MethodVisitor next) {
        return super.createMethodRemapper(new AddFlags(next));
      }
    }, 0);
    return writer.toByteArray();
  }

  /** One method has gained two flags, which are true for the earlier behavior. */
  static class AddFlags extends MethodVisitor {
    AddFlags(MethodVisitor next) { super(Opcodes.ASM9, next); }

    @Override public void visitMethodInsn(int opcode, String owner, String name, String type, boolean isInterface) {
      if (owner.endsWith("/PulsarClientImpl") && name.equals("getPartitionedTopicMetadata")) {
        visitInsn(Opcodes.ICONST_1);
        visitInsn(Opcodes.ICONST_1);
        type = type.replace(")", "ZZ)");
      }
      super.visitMethodInsn(opcode, owner, name, type, isInterface);
    }
  }
}
