import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Saves and restores the ACLs. */
final class Acls {
  private static Collection<AclBinding> of(Cluster cluster) throws Exception {
    try {
      return cluster.admin.describeAcls(AclBindingFilter.ANY).values().get();
    } catch (ExecutionException error) {
      if (error.getCause() instanceof SecurityDisabledException) return List.of();
      throw error;
    }
  }

  static void save(Cluster cluster, DataOutputStream out) throws Exception {
    var acls = of(cluster);
    out.writeInt(acls.size());
    for (var acl : acls) {
      var pattern = acl.pattern();
      var entry = acl.entry();
      Format.writeText(out, pattern.resourceType().name(), pattern.name(), pattern.patternType().name());
      Format.writeText(out, entry.principal(), entry.host(), entry.operation().name(), entry.permissionType().name());
    }
  }

  static void load(Cluster cluster, DataInputStream in) throws Exception {
    var acls = new ArrayList<AclBinding>();
    for (int left = in.readInt(); left > 0; left--) {
      var type = ResourceType.valueOf(Format.readText(in));
      var pattern = new ResourcePattern(type, Format.readText(in), PatternType.valueOf(Format.readText(in)));
      var principal = Format.readText(in);
      var host = Format.readText(in);
      var operation = AclOperation.valueOf(Format.readText(in));
      acls.add(new AclBinding(pattern, new AccessControlEntry(principal, host, operation, AclPermissionType.valueOf(Format.readText(in)))));
    }
    // The controller limits the number of changes in one request.
    for (int first = 0; first < acls.size(); first += 1000)
      cluster.admin.createAcls(acls.subList(first, Math.min(first + 1000, acls.size()))).all().get();
  }
}
