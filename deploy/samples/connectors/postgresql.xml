<?xml version="1.0" encoding="UTF-8"?>
<!-- An outbox table into Writ, and a topic into a table. See docs/how-to/connectors.md. -->
<beans xmlns="http://www.springframework.org/schema/beans" xmlns:p="http://www.springframework.org/schema/p"
       xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
       xmlns:int="http://www.springframework.org/schema/integration"
       xmlns:int-jdbc="http://www.springframework.org/schema/integration/jdbc"
       xsi:schemaLocation="
  http://www.springframework.org/schema/beans https://www.springframework.org/schema/beans/spring-beans.xsd
  http://www.springframework.org/schema/integration https://www.springframework.org/schema/integration/spring-integration.xsd
  http://www.springframework.org/schema/integration/jdbc https://www.springframework.org/schema/integration/jdbc/spring-integration-jdbc.xsd">

  <import resource="writ.xml"/>

  <!-- A statement that waits is cancelled after 50 seconds, and a connection that is silent is replaced after 60. -->
  <bean id="statements" class="org.springframework.jdbc.core.JdbcTemplate" p:dataSource-ref="database" p:queryTimeout="50"/>
  <bean id="database" class="com.zaxxer.hikari.HikariDataSource" p:jdbcUrl="${postgresql.url}"
        p:username="${postgresql.user}" p:password="${postgresql.password}" p:maximumPoolSize="2"
        p:dataSourceProperties="socketTimeout=60"/>
  <bean id="transactionManager" class="org.springframework.jdbc.support.JdbcTransactionManager" p:dataSource-ref="database"/>

  <!-- In. The deletion is committed after Writ has stored the rows. The column traceparent need not exist. -->
  <int-jdbc:inbound-channel-adapter jdbc-operations="statements" channel="rows"
      query="SELECT position, id::text, key, payload::text, to_jsonb(outbox) ->> 'traceparent' AS traceparent
             FROM outbox ORDER BY position LIMIT 100 FOR UPDATE"
      update="DELETE FROM outbox WHERE position IN (:position)">
    <int:poller fixed-delay="200" max-messages-per-poll="-1"><int:transactional/></int:poller>
  </int-jdbc:inbound-channel-adapter>
  <int:chain input-channel="rows" output-channel="toWrit">
    <int:splitter/>
    <int:header-enricher>
      <int:header name="message-id" expression="payload['id']"/>
      <int:header name="key" expression="payload['key']"/>
      <int:header name="traceparent" expression="payload['traceparent']"/>
    </int:header-enricher>
    <int:transformer expression="payload['payload']"/>
  </int:chain>

  <!-- Out. The procedure is in postgresql.sql. -->
  <int-jdbc:outbound-channel-adapter channel="fromWrit" jdbc-operations="statements"
      query="CALL upsert_invoice(convert_from(:payload, 'UTF8')::jsonb, CAST(:headers[traceparent] AS text))"/>
</beans>
