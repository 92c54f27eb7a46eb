<?xml version="1.0" encoding="UTF-8"?>
<!-- MQTT topics into Writ, and a topic into MQTT topics. See docs/how-to/connectors.md. -->
<beans xmlns="http://www.springframework.org/schema/beans" xmlns:p="http://www.springframework.org/schema/p"
       xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
       xmlns:int="http://www.springframework.org/schema/integration"
       xsi:schemaLocation="
  http://www.springframework.org/schema/beans https://www.springframework.org/schema/beans/spring-beans.xsd
  http://www.springframework.org/schema/integration https://www.springframework.org/schema/integration/spring-integration.xsd">

  <import resource="writ.xml"/>

  <!-- Add p:userName and p:password for a login. -->
  <bean id="mqtt" class="org.eclipse.paho.mqttv5.client.MqttConnectionOptions" p:serverURIs="${mosquitto.url}"/>
  <bean id="userProperties" class="org.springframework.integration.mqtt.support.MqttHeaderMapper"
        p:inboundHeaderNames="traceparent" p:outboundHeaderNames="traceparent"/>

  <!-- In. The MQTT client's thread must never wait for Writ: its keep-alive would expire, and it would reconnect in a way that
       makes Mosquitto discard the session. It only queues each message, unacknowledged, for the thread "sender". -->
  <bean id="session" parent="mqtt" p:cleanStart="false" p:sessionExpiryInterval="4294967295" p:automaticReconnect="true"/>
  <bean class="org.springframework.integration.mqtt.inbound.Mqttv5PahoMessageDrivenChannelAdapter" p:qos="1" p:manualAcks="true"
        p:headerMapper-ref="userProperties" p:outputChannelName="messages">
    <constructor-arg index="0" ref="session"/>
    <constructor-arg index="1" value="${instance}-in"/>
    <constructor-arg index="2" type="java.lang.String[]" value="${mosquitto.in}"/>
  </bean>
  <!-- Mosquitto limits the unacknowledged messages, but not those with QoS 0. -->
  <int:filter input-channel="messages" output-channel="queued" discard-channel="dropped"
              expression="headers.mqtt_receivedQos gt 0 or @sender.queueSize lt ${mosquitto.queue:100000}"/>
  <int:logging-channel-adapter id="dropped" level="WARN" expression="'The queue is full, so a message with QoS 0 is dropped'"/>
  <bean id="sender" class="org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor" p:maxPoolSize="1"/>
  <int:channel id="queued"><int:dispatcher task-executor="sender"/></int:channel>
  <int:header-enricher input-channel="queued" output-channel="keyed">
    <int:header name="key" expression="headers.mqtt_receivedTopic"/>
  </int:header-enricher>

  <!-- A message is stored first, with as many attempts as that takes, and PUBACK is sent second. -->
  <int:publish-subscribe-channel id="keyed"/>
  <int:service-activator input-channel="keyed" output-channel="nullChannel" order="1" expression="@toWrit.send(#root)">
    <int:request-handler-advice-chain>
      <int:retry-advice max-retries="2147483647"><int:fixed-back-off interval="1000"/></int:retry-advice>
    </int:request-handler-advice-chain>
  </int:service-activator>
  <int:outbound-channel-adapter channel="keyed" order="2" expression="headers.acknowledgmentCallback.acknowledge()"/>

  <!-- Out. The record's key is the last level of the MQTT topic. The client is called directly, because Spring's adapter takes
       a PUBACK with an error for success. It keeps no session, because it would repeat messages with the topic aliases of a
       closed connection. -->
  <bean id="publisher" class="org.eclipse.paho.mqttv5.client.MqttAsyncClient" destroy-method="">
    <constructor-arg index="0" value="#{@mqtt.serverURIs[0]}"/>
    <constructor-arg index="1" value="${instance}-out"/>
    <constructor-arg index="2"><bean class="org.eclipse.paho.mqttv5.client.persist.MemoryPersistence"/></constructor-arg>
  </bean>
  <int:chain input-channel="fromWrit">
    <int:header-enricher>
      <int:header name="topic" expression="'${mosquitto.out}/' + (headers['kafka_receivedMessageKey'] ?: '_')
                                           .replaceAll('[^\w.:-]', '_').replaceFirst('^(.{65000}).+', '$1')"/>
      <int:header name="properties" expression="new org.eclipse.paho.mqttv5.common.packet.MqttProperties()"/>
    </int:header-enricher>
    <!-- A method without a result yields null, so that "?:" goes on to its right side. -->
    <int:transformer expression="@publisher.connected ? payload : (@publisher.connect(@mqtt).waitForCompletion(30000) ?: payload)"/>
    <int:transformer expression="@userProperties.fromHeaders(headers, headers.properties) ?: @publisher.publish(headers.topic,
                                 new org.eclipse.paho.mqttv5.common.MqttMessage(payload, 1, false, headers.properties))"/>
    <int:transformer expression="payload.waitForCompletion(30000) ?: (payload.response.reasonCodes ?: {0})[0]"/>
    <int:outbound-channel-adapter expression="T(org.springframework.util.Assert).state(payload lt 128,
        'the server rejected ' + headers.record + ' for ' + headers.topic + ' with reason code ' + payload)"/>
  </int:chain>
</beans>
