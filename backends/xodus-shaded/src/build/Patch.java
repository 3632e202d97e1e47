import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Makes {@code ExpiredLoggableCollection.getEMPTY()} return a new collection, because Xodus appends
 * to the shared one. The module's README describes the effects. Idempotent.
 */
final class Patch {
    private Patch() {}

    /** Takes the directory of the unpacked classes. */
    public static void main(String[] arguments) throws IOException {
        Path file = Path.of(arguments[0], "jetbrains/exodus/tree/ExpiredLoggableCollection.class");
        byte[] original = Files.readAllBytes(file);
        ClassModel model = ClassFile.of().parse(original);
        ClassDesc type = model.thisClass().asSymbol();
        CodeTransform dropBody = (_, _) -> {};
        CodeTransform returnNew =
                CodeTransform.endHandler(code ->
                        code.new_(type)
                                .dup()
                                .invokespecial(
                                        type, ConstantDescs.INIT_NAME, ConstantDescs.MTD_void)
                                .areturn());
        ClassTransform transform =
                ClassTransform.transformingMethodBodies(
                        method -> method.methodName().equalsString("getEMPTY"),
                        dropBody.andThen(returnNew));
        byte[] patched = ClassFile.of().transformClass(model, transform);
        // A newer file would make Maven rebuild the dependent modules.
        if (!Arrays.equals(original, patched)) Files.write(file, patched);
    }
}
