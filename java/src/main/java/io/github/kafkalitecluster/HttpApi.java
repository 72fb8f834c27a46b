package io.github.kafkalitecluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Calls the HTTP API of a cluster as one user. Never uses a proxy. */
final class HttpApi {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** The certificate to trust and the header of the login. Both are null without security. */
    record Settings(String ca, String authorization) {}

    private final HttpClient client;
    private final String authorization;

    HttpApi(Settings settings) {
        var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        builder.proxy(HttpClient.Builder.NO_PROXY);
        client = (settings.ca() == null ? builder : builder.sslContext(trusting(settings.ca()))).build();
        authorization = settings.authorization();
    }

    Object request(String method, String url, Object body) {
        var request = HttpRequest.newBuilder(URI.create(url)).timeout(TIMEOUT).method(method, BodyPublishers.noBody());
        if (body != null) {
            request.header("content-type", "application/json");
            request.method(method, BodyPublishers.ofString(ObjectMapping.write(body)));
        }
        if (authorization != null) {
            request.header("authorization", authorization);
        }
        try {
            return resultOf(client.send(request.build(), HttpResponse.BodyHandlers.ofString()));
        } catch (IOException error) {
            throw new ClusterException(method + " " + url + " failed: " + error, null, error);
        } catch (InterruptedException error) {
            throw ClusterException.interrupted(error);
        }
    }

    private static Object resultOf(HttpResponse<String> response) {
        String type = response.headers().firstValue("content-type").orElse("");
        Object result = type.matches(".*[/+]json\\b.*") ? Json.read(response.body(), Object.class) : response.body();
        if (response.statusCode() < 400) {
            return result;
        }
        if (result instanceof Map<?, ?> problem && problem.get("detail") instanceof String detail) {
            throw new ClusterException(detail, (String) problem.get("code"), null);
        }
        throw new ClusterException("HTTP status " + response.statusCode() + ": " + response.body());
    }

    private static SSLContext trusting(String certificate) {
        try {
            var store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null);
            var pem = new ByteArrayInputStream(certificate.getBytes(UTF_8));
            store.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
            var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            var context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException | IOException error) {
            throw new ClusterException("Cannot trust the cluster's certificate: " + error, null, error);
        }
    }
}
