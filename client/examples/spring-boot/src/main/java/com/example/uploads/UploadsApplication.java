package com.example.uploads;

import dev.trivet.client.TrivetClient;
import dev.trivet.nio.TrivetFileSystems;
import dev.trivet.nio.VolumeHealth;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.core.io.FileSystemResource;
import org.springframework.web.servlet.config.annotation.ResourceHandlerRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** Stores uploads in a shared volume and serves them. Any number of replicas can run. */
@SpringBootApplication
public class UploadsApplication {
  public static void main(String[] arguments) {
    SpringApplication.run(UploadsApplication.class, arguments);
  }

  @Bean
  TrivetClient trivet(Environment settings) {
    TrivetClient.Builder client =
        TrivetClient.builder(List.of(settings.getRequiredProperty("trivet.endpoints")));
    if (settings.containsProperty("trivet.cacert")) {
      client.trust(Path.of(settings.getRequiredProperty("trivet.cacert"))).reloadCertificates();
    }
    if (settings.containsProperty("trivet.user")) {
      client.userWithPasswordFile(
          settings.getRequiredProperty("trivet.user"),
          Path.of(settings.getRequiredProperty("trivet.password-file")));
    }
    return client.connect();
  }

  /** Waits up to a minute for the cluster. Spring closes it after the last request has ended. */
  @Bean
  FileSystem volume(TrivetClient trivet, Environment settings) throws IOException {
    return TrivetFileSystems.open(trivet, settings.getRequiredProperty("trivet.volume"));
  }

  @Bean
  WebMvcConfigurer staticFiles(FileSystem volume) {
    return new WebMvcConfigurer() {
      @Override
      public void addResourceHandlers(ResourceHandlerRegistry registry) {
        registry
            .addResourceHandler("/files/**")
            .addResourceLocations(new FileSystemResource(volume, "/files/"));
      }
    };
  }

  @Bean
  HealthIndicator volumeHealthIndicator(FileSystem volume) {
    return () -> {
      VolumeHealth health = TrivetFileSystems.health(volume);
      return (health.isHealthy() ? Health.up() : Health.down())
          .withDetail("state", health.toString())
          .withDetail("reopenings", health.reopenings())
          .build();
    };
  }
}
