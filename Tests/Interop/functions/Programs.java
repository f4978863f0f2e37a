package org.apache.pulsar.admin.cli;

import com.google.gson.Gson;
import java.io.*;
import java.util.*;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.pulsar.functions.runtime.JavaInstanceStarter;

/**
 * Runs Pulsar's programs in one JVM, because a JVM for each would take most of the test's time. Each input line is a JSON
 * array with a program and its arguments. The package gives access to pulsar-admin without its call of System.exit.
 */
public class Programs {
  public static void main(String[] unused) throws Exception {
    PulsarAdminTool.setAllowSystemExit(false);
    var replies = System.out;
    var printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true));
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      var words = new Gson().fromJson(line, String[].class);
      var arguments = Arrays.copyOfRange(words, 1, words.length);
      printed.reset();
      var succeeded = true;
      switch (words[0]) {
        case "admin" -> succeeded = new PulsarAdminTool(new Properties()).run(arguments);
        case "initnewcluster" -> succeeded =
            BookKeeperAdmin.initNewCluster(new ServerConfiguration().setMetadataServiceUri(arguments[0]));
        default -> new Thread(() -> serve(words[0], arguments)).start();
      }
      replies.println(new Gson().toJson(List.of(succeeded, printed.toString())));
    }
    Runtime.getRuntime().halt(0);
  }

  static void serve(String program, String[] arguments) {
    try {
      var loader = Programs.class.getClassLoader();
      if (program.equals("instance")) new JavaInstanceStarter().start(arguments, loader, loader);
      else Class.forName(program).getMethod("main", String[].class).invoke(null, (Object) arguments);
    } catch (Throwable error) {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }
}
