/** Small artifacts of Maven Central, grouped by what is odd about them: `group:artifact:version[:type[:classifier]]`. */
const LIST = `
# Versions that are no three numbers
com.azure:azure-core-tracing-opentelemetry:1.0.0-beta.67 com.github.davidmoten:rxjava-extras:0.8.0.20
com.github.stephenc.jcip:jcip-annotations:1.0-1 com.github.vbmacher:java-cup-runtime:11b-20160615-3
com.google.apis:google-api-services-pubsub:v1-rev20240918-2.0.0 com.google.apis:google-api-services-secretmanager:v1-rev20250130-2.0.0
com.google.apis:google-api-services-sheets:v4-rev20261019-2.9.2 com.google.guava:guava-testlib:33.8.0-jre
com.holdenkarau:spark-testing-base_2.12:3.5.0_1.5.2 com.klinec:jcardsim:3.0.6.0 com.microsoft.sqlserver:mssql-jdbc:13.6.2.jre11
com.payneteasy:ber-tlv:1.0-11 com.webauthn4j:webauthn4j-metadata:0.31.2.RELEASE de.ruedigermoeller:fst:3.0.4-jdk17 dev.dirs:directories:26
dev.detekt:detekt-test-assertj:2.0.0-alpha.3 dev.langchain4j:langchain4j-pgvector:1.11.0-beta19 dk.brics.automaton:automaton:1.11-8
dk.brics:automaton:1.12-4 io.github.eisop:checker-qual:3.49.3-eisop1 io.r2dbc:r2dbc-h2:1.1.0.RELEASE io.trino:trino-array:483
javax.enterprise:cdi-api:2.0.SP1 javax.inject:javax.inject:1 net.sf.jtidy:jtidy:r938 net.sf.py4j:py4j:0.10.9.9
org.apache-extras.beanshell:bsh:2.0b6 org.apache.commons:commons-fileupload2-javax:2.0.0-M5 org.beanshell:bsh:2.0b5
org.bytedeco:opencl:3.0-1.5.13 org.dflib.jjava:jjava-jupyter:1.0-a6 org.eclipse.jetty.websocket:websocket-api:9.4.58.v20250814
org.eclipse.jgit:org.eclipse.jgit.http.apache:7.8.1.202611041320-r org.graalvm.sdk:jniutils:25.5.5.0.3 org.iban4j:iban4j:3.2.11-RELEASE
org.javassist:javassist:3.33.0-GA org.json:json:20260814 org.pac4j:play-pac4j_2.13:13.0.2-PLAY3.0
org.spockframework:spock-junit4:2.4-groovy-5.0 org.unbescape:unbescape:1.1.8.RELEASE org.wso2.orbit.com.lmax:disruptor:3.4.4.wso2v1
postgresql:postgresql:9.1-901-1.jdbc4 commons-collections:commons-collections:2.0.20020914.015953
javax.servlet:servlet-api:2.4.public_draft javax.xml.bind:jaxb-api:2.2.12-b140109.1041 javax.measure:unit-api:2.0-PRD
javax.persistence:persistence-api:1.0-rev-1 javax.validation:validation-api:1.0.0.GA
org.dromara.dynamictp:dynamic-tp-spring-cloud-starter-nacos:1.2.2-x org.deeplearning4j:dl4j-spark_2.11:0.9.1_spark_2
com.aliyun.odps:odps-sdk-udf:0.52.2-public
# Relocated artifacts
mysql:mysql-connector-java:8.0.33 org.hamcrest:hamcrest-core:3.0 org.hamcrest:hamcrest-library:3.0
# Ancient releases, many of them converted from Maven 1, in groups without a dot
antlr:antlr:2.7.1 aopalliance:aopalliance:1.0 asm:asm-util:1.5.1 cglib:cglib:3.2.2 commons-beanutils:commons-beanutils:1.8.0
commons-cli:commons-cli:1.1 commons-configuration:commons-configuration:1.0 commons-dbcp:commons-dbcp:1.0
commons-fileupload:commons-fileupload:1.1 commons-httpclient:commons-httpclient:1.0 commons-lang:commons-lang:1.0
commons-logging:commons-logging:1.1.1 commons-net:commons-net:3.5 commons-pool:commons-pool:1.2 commons-validator:commons-validator:1.3.1
dnsjava:dnsjava:3.5.0 dom4j:dom4j:1.5 jcifs:jcifs:0.7.3 jdbm:jdbm:0.12 jline:jline:2.10 joda-time:joda-time:2.12.5 junit:junit:4.6
log4j:log4j:1.2.5 ognl:ognl:3.4.6 org.hamcrest:hamcrest-all:1.0 javax.cache:cache-api:0.4 javax.vecmath:vecmath:1.5.2
javax.ws.rs:jsr311-api:0.2
# Capital letters, and groups with digits or underscores
biz.aQute.bnd:biz.aQute.resolve:7.4.0 com.fasterxml.jackson.module:jackson-module-jsonSchema:2.23.0 com.fazecast:jSerialComm:2.11.4
com.github.erosb:json-sKema:0.32.0 com.github.wendykierp:JTransforms:3.2 com.zaxxer:HikariCP:7.1.0 info.faljse:SDNotify:1.6
io.github.jonathanlink:PDFLayoutTextStripper:2.2.4 org.antlr:ST4:4.3.4 org.bitbucket.b_c:jose4j:0.9.7
codes.rafael.jaxb2_commons:jaxb2-fluent-api:3.0.0 com.softwaremill.magnolia1_3:magnolia_3:1.3.24 com.7p-group:minify-maven-plugin:1.7.11
com.google.errorprone:error_prone_annotations:2.53.0 io.prometheus:simpleclient_common:0.16.0 com.bucket4j:bucket4j_jdk17-jcache:8.21.0
# Ids with dots, or with a version in them
com.sun.activation:jakarta.activation:2.0.1 jakarta.enterprise:jakarta.enterprise.lang-model:4.1.0
jakarta.servlet.jsp.jstl:jakarta.servlet.jsp.jstl-api:3.0.2 jakarta.inject:jakarta.inject-api:2.0.1 jakarta.ws.rs:jakarta.ws.rs-api:4.0.0
javax.ws.rs:javax.ws.rs-api:2.1.1 org.clojure:core.match:1.1.1 org.clojure:data.json:2.5.2 org.clojure:spec.alpha:0.6.249
org.clojure:tools.reader:1.6.0 org.apache.logging.log4j:log4j-1.2-api:2.26.1 org.apache.karaf.jdbc:org.apache.karaf.jdbc.core:4.4.10
de.flapdoodle.embed:de.flapdoodle.embed.mongo.spring3x:4.33.0
io.opentelemetry.instrumentation:opentelemetry-apache-httpclient-4.3:2.32.0-alpha
io.opentelemetry.instrumentation:opentelemetry-aws-sdk-2.2:2.32.0-alpha
io.opentelemetry.instrumentation:opentelemetry-cassandra-4.4:2.32.0-alpha
io.opentelemetry.instrumentation:opentelemetry-graphql-java-20.0:2.27.0-alpha
io.opentelemetry.instrumentation:opentelemetry-grpc-1.6:2.34.0-alpha
io.opentelemetry.instrumentation:opentelemetry-kafka-clients-2.6:2.34.0-alpha
io.opentelemetry.instrumentation:opentelemetry-log4j-appender-2.17:2.34.0-alpha
io.opentelemetry.instrumentation:opentelemetry-log4j-context-data-2.17-autoconfigure:2.34.0-alpha
io.opentelemetry.instrumentation:opentelemetry-logback-appender-1.0:2.34.0-alpha
io.opentelemetry.instrumentation:opentelemetry-logback-mdc-1.0:2.34.0-alpha
io.opentelemetry.instrumentation:opentelemetry-micrometer-1.5:2.34.0-alpha
io.opentelemetry.instrumentation:opentelemetry-mongo-3.1:2.34.0-alpha
io.opentelemetry.instrumentation:opentelemetry-okhttp-3.0:2.34.0-alpha
io.opentelemetry.instrumentation:opentelemetry-reactor-3.1:2.34.0-alpha
# Builds for one version of Scala
ai.x:play-json-extensions_2.12:0.42.0 ch.megard:akka-http-cors_2.13:1.2.0 com.dripower:play-circe_2.13:2814.2
com.github.scopt:scopt_2.12:4.1.0 com.lihaoyi:geny_2.13:1.1.1 com.lihaoyi:sourcecode_3:0.4.4 com.lihaoyi:fansi_2.13:0.5.1
com.lihaoyi:pprint_3:0.9.6 com.monovore:decline-effect_3:2.3.0 io.circe:circe-parser_3:0.14.15 io.spray:spray-json_2.12:1.3.6
org.chipsalliance:chisel-plugin_2.13.10:6.1.0 org.chipsalliance:chisel-plugin_2.13.16:7.14.0 edu.berkeley.cs:chisel3-plugin_2.13.10:3.5.6
org.scalatestplus:easymock-4-3_2.13:3.2.15.0 org.scalatestplus:mockito-5-12_2.13:3.2.19.0 org.scalatestplus:testng-7-10_2.12:3.2.19.0
com.typesafe.akka:akka-slf4j_2.12:2.6.21 org.apache.spark:spark-token-provider-kafka-0-10_2.13:4.3.0
com.softwaremill.sttp:circe_2.12:1.6.2
# Classifiers for a platform
io.netty:netty-transport-native-epoll:4.2.21.Final:jar:linux-x86_64 io.netty:netty-transport-native-io_uring:4.2.21.Final:jar:linux-x86_64
io.netty:netty-tcnative-boringssl-static:2.0.86.Final:jar:linux-x86_64
io.netty:netty-resolver-dns-native-macos:4.2.21.Final:jar:osx-x86_64 com.github.luben:zstd-jni:1.6.0-1:jar:cloud
# Maven's plugins
biz.aQute.bnd:bnd-export-maven-plugin:7.2.1 biz.aQute.bnd:bnd-maven-plugin:7.4.0
com.ethlo.persistence.tools:eclipselink-maven-plugin:3.0.2 com.github.eirslett:frontend-maven-plugin:2.0.2
com.github.ferstl:depgraph-maven-plugin:4.0.6
com.googlecode.flyway:flyway-maven-plugin:2.3.1 com.mycila:license-maven-plugin:5.1.2 de.qaware.maven:go-offline-maven-plugin:1.2.8
gg.jte:jte-maven-plugin:3.2.5 io.github.evis:scalafix-maven-plugin_2.13:0.1.9_0.14.2
org.sonarsource.sonar-packaging-maven-plugin:sonar-packaging-maven-plugin:2.0.0.3035
# BOMs and parents, some of them very large, which have no jar
tools.jackson:jackson-bom:3.3.0:pom com.github.docker-java:docker-java-bom:3.7.1:pom io.quarkus:quarkus-bom:3.33.2:pom
com.baomidou:mybatis-plus-bom:3.5.18:pom org.testcontainers:testcontainers-bom:2.0.5:pom
com.fasterxml.jackson.jr:jackson-jr-parent:2.23.0:pom jakarta.platform:jakarta.jakartaee-bom:11.0.0:pom
com.github.hypfvieh:dbus-java-parent:5.2.2:pom io.zipkin.brave:brave-bom:6.3.1:pom com.google.api:gax-bom:2.91.0:pom
org.apache.jena:jena-bom:5.6.0:pom org.hibernate.search:hibernate-search-bom:8.1.2.Final:pom org.apache.shiro:shiro-bom:2.2.1:pom
org.springframework:spring-framework-bom:7.1.0:pom com.google.cloud:google-cloud-errorreporting-bom:0.223.0-beta:pom
org.jboss.arquillian:arquillian-bom:1.10.2.Final:pom net.openhft:chronicle-bom:2026.28:pom io.grpc:grpc-bom:1.85.1:pom
com.oracle.database.jdbc:ojdbc-bom:23.26.4.0.0:pom com.querydsl:querydsl-bom:5.1.0:pom com.squareup.okhttp3:okhttp-bom:5.5.1:pom
io.ktor:ktor-bom:3.6.1:pom com.vaadin:vaadin-bom:24.9.14:pom dev.whyoleg.cryptography:cryptography-bom:0.6.0:pom
io.micronaut:micronaut-bom:3.10.5:pom org.spockframework:spock-bom:2.4-groovy-5.0:pom io.prometheus:simpleclient_bom:0.16.0:pom
org.apache.spark:spark-parent_2.12:3.5.10:pom org.apache.pekko:pekko-bom_2.13:1.7.0:pom com.google.guava:guava-bom:33.8.0-jre:pom
# Kotlin's builds for several platforms, with Gradle's module files
io.ktor:ktor-client-apache5-jvm:3.6.1 io.ktor:ktor-client-cio-jvm:3.6.1 io.ktor:ktor-client-content-negotiation-jvm:3.6.1
io.ktor:ktor-client-core-jvm:3.6.1 io.ktor:ktor-client-java-jvm:3.6.1 io.ktor:ktor-client-logging-jvm:3.6.1
io.ktor:ktor-client-mock-jvm:3.6.1 io.ktor:ktor-client-okhttp-jvm:3.6.1 io.ktor:ktor-client-websockets-jvm:3.6.1
io.ktor:ktor-serialization-jackson-jvm:3.6.1 io.ktor:ktor-serialization-kotlinx-json-jvm:3.6.1 io.ktor:ktor-server-auth-api-key-jvm:3.6.1
io.ktor:ktor-server-auth-jvm:3.6.1 io.ktor:ktor-server-auth-jwt-jvm:3.6.1 io.github.pdvrieze.xmlutil:serialization-jvm:1.0.2.1
# Ranges, which need the metadata
commons-codec:commons-codec:[1.16.0,1.17.1] commons-io:commons-io:(2.13.0,2.15.1] javax.json:javax.json-api:[1.0,) javax.mail:mail:[1.4.5,1.4.7]
javax.annotation:javax.annotation-api:(,1.3.2] javax.websocket:javax.websocket-api:[1.1]
`

export const REAL_PACKAGES = LIST.replace(/^#.*/gm, '').trim().split(/\s+/)
