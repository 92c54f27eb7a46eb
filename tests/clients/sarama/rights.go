package main

import (
	"slices"

	"github.com/IBM/sarama"
	. "writ/clients"
)

// rights: rules, users and quotas, by the requests that Terraform's provider for Kafka sends (it is made of sarama).
func rights() string {
	admin := Must(sarama.NewClusterAdmin(Bootstrap, config()))
	defer admin.Close()
	name := Prefix + "web"
	topic := sarama.Resource{ResourceType: sarama.AclResourceTopic, ResourceName: Prefix, ResourcePatternType: sarama.AclPatternPrefixed}
	rule := sarama.Acl{Principal: "User:" + name, Host: "*", Operation: sarama.AclOperationWrite, PermissionType: sarama.AclPermissionAllow}
	mine := sarama.AclFilter{ResourceType: sarama.AclResourceTopic, ResourceName: &topic.ResourceName,
		ResourcePatternTypeFilter: sarama.AclPatternPrefixed, Principal: &rule.Principal, Operation: sarama.AclOperationAny,
		PermissionType: sarama.AclPermissionAny}
	Check(admin.CreateACL(topic, rule))
	found := Must(admin.ListAcls(mine))
	Expect(len(found) == 1 && len(found[0].Acls) == 1 && *found[0].Acls[0] == rule, "the rule is listed: %v", found)
	Expect(len(Must(admin.DeleteACL(mine, false))) == 1, "the rule is deleted")
	Expect(len(Must(admin.ListAcls(mine))) == 0, "it is gone")

	for _, said := range Must(admin.UpsertUserScramCredentials([]sarama.AlterUserScramCredentialsUpsert{{Name: name,
		Mechanism: sarama.SCRAM_MECHANISM_SHA_512, Iterations: 4096, Salt: []byte("some salt for it"), Password: []byte("secret")}})) {
		Expect(said.ErrorCode == sarama.ErrNoError, "the user is made: %v", said.ErrorCode)
	}
	users := Must(admin.DescribeUserScramCredentials([]string{name}))
	Expect(len(users) == 1 && len(users[0].CredentialInfos) == 1 && users[0].CredentialInfos[0].Iterations == 4096, "the user is described")

	who := []sarama.QuotaEntityComponent{{EntityType: sarama.QuotaEntityUser, MatchType: sarama.QuotaMatchExact, Name: name}}
	quota := func() map[string]float64 {
		for _, e := range Must(admin.DescribeClientQuotas([]sarama.QuotaFilterComponent{{EntityType: sarama.QuotaEntityUser,
			MatchType: sarama.QuotaMatchExact, Match: name}}, true)) {
			if slices.Equal(e.Entity, who) {
				return e.Values
			}
		}
		return nil
	}
	Check(admin.AlterClientQuotas(who, sarama.ClientQuotasOp{Key: "producer_byte_rate", Value: 1e6}, false))
	Expect(quota()["producer_byte_rate"] == 1e6, "the quota is described: %v", quota())
	Check(admin.AlterClientQuotas(who, sarama.ClientQuotasOp{Key: "producer_byte_rate", Remove: true}, false))
	Expect(len(quota()) == 0, "the quota is gone: %v", quota())
	for _, said := range Must(admin.DeleteUserScramCredentials([]sarama.AlterUserScramCredentialsDelete{{Name: name,
		Mechanism: sarama.SCRAM_MECHANISM_SHA_512}})) {
		Expect(said.ErrorCode == sarama.ErrNoError, "the user is deleted: %v", said.ErrorCode)
	}
	return "a rule, a user and a quota made, described and deleted"
}
