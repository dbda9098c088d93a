package configsync;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/** The paths of the PEM files for TLS. An empty one is not set. */
record Tls(String authorities, String certificate, String key) {
  private static final Pattern PKCS8 = Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]*)-----END");

  /** Reads the files again, so that renewed ones take effect. */
  SSLSocketFactory sockets() throws IOException {
    try {
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(authorities.isEmpty() ? null : roots());
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(identity(), new char[0]);
      var context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException | IllegalArgumentException error) {
      throw new IOException("the TLS files are not valid PEM: " + error, error);
    }
  }

  private KeyStore roots() throws IOException, GeneralSecurityException {
    var store = emptyStore();
    for (var root : certificates(authorities)) {
      store.setCertificateEntry("ca" + store.size(), root);
    }
    return store;
  }

  private KeyStore identity() throws IOException, GeneralSecurityException {
    var store = emptyStore();
    if (certificate.isEmpty()) {
      return store;
    }
    var path = Path.of(key.isEmpty() ? certificate : key);
    var block = PKCS8.matcher(Files.readString(path));
    if (!block.find()) {
      throw new IOException(path + " has no PKCS #8 key; convert it with 'openssl pkcs8 -topk8 -nocrypt'");
    }
    var chain = certificates(certificate);
    var spec = new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(block.group(1)));
    var factory = KeyFactory.getInstance(chain[0].getPublicKey().getAlgorithm());
    store.setKeyEntry("client", factory.generatePrivate(spec), new char[0], chain);
    return store;
  }

  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  private static Certificate[] certificates(String path) throws IOException, GeneralSecurityException {
    var pem = new ByteArrayInputStream(Files.readAllBytes(Path.of(path)));
    var found = CertificateFactory.getInstance("X.509").generateCertificates(pem);
    if (found.isEmpty()) {
      throw new IOException(path + " has no certificate");
    }
    return found.toArray(Certificate[]::new);
  }
}
