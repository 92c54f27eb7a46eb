<?xml version="1.0" encoding="UTF-8"?>
<!-- A Redis stream into Writ, and a topic into a stream. See docs/how-to/connectors.md. -->
<beans xmlns="http://www.springframework.org/schema/beans" xmlns:p="http://www.springframework.org/schema/p"
       xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
       xmlns:int="http://www.springframework.org/schema/integration"
       xmlns:int-redis="http://www.springframework.org/schema/integration/redis"
       xsi:schemaLocation="
  http://www.springframework.org/schema/beans https://www.springframework.org/schema/beans/spring-beans.xsd
  http://www.springframework.org/schema/integration https://www.springframework.org/schema/integration/spring-integration.xsd
  http://www.springframework.org/schema/integration/redis https://www.springframework.org/schema/integration/redis/spring-integration-redis.xsd">

  <import resource="writ.xml"/>

  <!-- Each command follows a PING. If that has no response within 60 seconds, the connection is replaced. -->
  <bean id="redisConnectionFactory" class="org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory"
        p:validateConnection="true">
    <constructor-arg value="#{T(org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory)
                              .createRedisConfiguration('${redis.url}')}"/>
  </bean>
  <!-- Entries are read as ISO 8859-1, which preserves every byte. -->
  <bean id="latin1" class="org.springframework.data.redis.serializer.StringRedisSerializer">
    <constructor-arg value="ISO-8859-1"/>
  </bean>
  <bean id="redis" class="org.springframework.data.redis.core.StringRedisTemplate" p:connectionFactory-ref="redisConnectionFactory"
        p:hashKeySerializer-ref="latin1" p:hashValueSerializer-ref="latin1"/>

  <!-- In: new entries. Spring's stream adapter is not used, because it cannot have a timeout while it waits for Writ.
       The selection at the end yields null in place of an empty list, which makes the poller pause. -->
  <int:inbound-channel-adapter channel="batches" expression="{@redis.opsForStream().read(
      T(org.springframework.data.redis.connection.stream.Consumer).from('${redis.group}', '${instance}'),
      T(org.springframework.data.redis.connection.stream.StreamReadOptions).empty().count(100),
      T(org.springframework.data.redis.connection.stream.StreamOffset).create('${redis.in}',
          T(org.springframework.data.redis.connection.stream.ReadOffset).lastConsumed()))}.^[size() gt 0]">
    <int:poller fixed-delay="200" max-messages-per-poll="-1"/>
  </int:inbound-channel-adapter>

  <!-- In: entries that were read but not acknowledged, which the adapter above does not read again. -->
  <int:inbound-channel-adapter channel="batches" expression="@redis.opsForStream().read(
      T(org.springframework.data.redis.connection.stream.Consumer).from('${redis.group}', '${instance}'),
      T(org.springframework.data.redis.connection.stream.StreamReadOptions).empty().count(1000),
      T(org.springframework.data.redis.connection.stream.StreamOffset).fromStart('${redis.in}'))">
    <int:poller fixed-delay="5000"/>
  </int:inbound-channel-adapter>
  <int:splitter input-channel="batches" output-channel="each"/>
  <!-- An entry that fails is logged and stays pending, and the next one is tried. -->
  <int:publish-subscribe-channel id="each" ignore-failures="true"/>
  <int:bridge input-channel="each" output-channel="entries"/>

  <!-- An entry is stored first and acknowledged second. -->
  <int:publish-subscribe-channel id="entries"/>
  <int:chain input-channel="entries" output-channel="toWrit" order="1">
    <int:header-enricher>
      <!-- A stream that is created again can reuse IDs, so the digest tells a new entry from a repeat. -->
      <int:header name="message-id" expression="payload.stream + '/' + payload.id.value + '/' +
          T(org.springframework.util.DigestUtils).md5DigestAsHex(payload.value.getOrDefault('payload', '').getBytes('ISO-8859-1'))"/>
      <int:header name="key" expression="payload.stream"/>
      <int:header name="traceparent" expression="payload.value['traceparent']"/>
    </int:header-enricher>
    <int:transformer expression="payload.value.getOrDefault('payload', payload.value.toString()).getBytes('ISO-8859-1')"/>
  </int:chain>
  <int:service-activator input-channel="entries" output-channel="nullChannel" order="2"
                         expression="@redis.opsForStream().acknowledge('${redis.group}', payload)"/>

  <!-- Out. Arguments that are null are left out. -->
  <int-redis:outbound-gateway request-channel="fromWrit" reply-channel="nullChannel" connection-factory="redisConnectionFactory"
      command-expression="'XADD'" argument-expressions="'${redis.out}', '*', 'record', headers.record, 'payload', payload,
          headers['traceparent'] == null ? null : 'traceparent', headers['traceparent']"/>
</beans>
