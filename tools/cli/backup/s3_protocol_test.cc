#include "tools/cli/backup/s3_protocol.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "core/base/strings.h"
#include "tools/cli/backup/aws_config.h"

namespace quadraft::cli {
namespace {

std::string Listing(std::string_view body) {
  return StrCat("<ListBucketResult xmlns='http://s3.amazonaws.com/doc/2006-03-01/'>", body,
                "</ListBucketResult>");
}

TEST(S3ListingTest, EveryTruncationOfTheXmlIsRefused) {
  const std::string xml = Listing(
      "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>"
      "<Contents><Key>p/a&amp;b</Key><Size>7</Size><Owner><ID>1</ID></Owner></Contents>"
      "<Contents><Size>0</Size><Key>p/</Key></Contents>");
  const auto page = ParseS3Listing(xml, "p/");
  ASSERT_TRUE(page.ok()) << ToString(page.status());
  EXPECT_EQ(page->sizes, (std::map<std::string, uint64_t>{{"a&b", 7}}));
  EXPECT_EQ(page->next_token, "t");
  for (size_t length = 0; length < xml.size(); ++length)
    EXPECT_FALSE(ParseS3Listing(xml.substr(0, length), "p/").ok()) << length;
}

TEST(S3ListingTest, WellFormedXmlThatIsNoWholeListingIsRefused) {
  const std::string last = "<IsTruncated>false</IsTruncated>";
  EXPECT_TRUE(ParseS3Listing(Listing(last), "p/").ok());
  for (const std::string& xml :
       {Listing(""), Listing("<IsTruncated>true</IsTruncated>"),
        StrCat("<Error>", last, "</Error>"), Listing(last + "<Contents><Key>p/a</Key></Contents>"),
        Listing(last + "<Contents><Key>q/a</Key><Size>1</Size></Contents>")})
    EXPECT_TRUE(absl::IsUnavailable(ParseS3Listing(xml, "p/").status())) << xml;
}

TEST(S3LocationTest, BucketGoesIntoThePathOrTheHost) {
  const auto located = [](std::string_view endpoint, std::string_view bucket, bool virtual_host) {
    const auto url = LocateS3Bucket(endpoint, bucket, virtual_host);
    return url.ok() ? StrCat(S3HostHeader(url->address), " ", url->path) : "refused";
  };
  EXPECT_EQ(located("https://s3.example", "b", false), "s3.example /b");
  EXPECT_EQ(located("http://s3.example:9000/a%20b/", "b", false), "s3.example:9000 /a%20b/b");
  EXPECT_EQ(located("https://s3.example", "b", true), "b.s3.example ");
  EXPECT_EQ(located("http://s3.example:81/base", "b", true), "b.s3.example:81 /base");
  EXPECT_EQ(located("http://127.0.0.1:81", "b", true), "refused");
  EXPECT_EQ(located("https://s3.example", "b:1", true), "refused");
}

TEST(S3LocationTest, RedirectStaysWithTheServiceAndWithTls) {
  EXPECT_EQ(FollowS3Redirect("tls://s3.example:443", "/x")->address, "tls://s3.example:443");
  EXPECT_TRUE(FollowS3Redirect("tls://s3.example:443", "https://b.s3.example/x").ok());
  for (const char* const location : {"http://s3.example/x", "https://others3.example/x", ""})
    EXPECT_FALSE(FollowS3Redirect("tls://s3.example:443", location).ok()) << location;
}

TEST(AwsConfigTest, ProfileGivesWhatNoVariableSets) {
  for (const char* const name :
       {"AWS_REGION", "AWS_DEFAULT_REGION", "AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3",
        "AWS_CA_BUNDLE", "AWS_S3_ADDRESSING_STYLE", "AWS_ACCESS_KEY_ID"})
    unsetenv(name);
  const std::string path = testing::TempDir() + "/aws-config";
  std::ofstream(path) << "[default]\nregion = wrong\n"
                         "[profile p]\n# A comment.\nregion = eu-west-3\nservices = own\n"
                         "s3 =\n  addressing_style = virtual\nca_bundle = /ca.pem\n"
                         "aws_access_key_id = id\naws_secret_access_key = se=cret\n"
                         "[services own]\nsqs =\n  endpoint_url = wrong\n"
                         "s3 =\n  endpoint_url = https://s3.example\n";
  setenv("AWS_CONFIG_FILE", path.c_str(), 1);
  setenv("AWS_SHARED_CREDENTIALS_FILE", (path + "-missing").c_str(), 1);
  setenv("AWS_PROFILE", "p", 1);
  const auto config = ReadAwsConfig();
  ASSERT_TRUE(config.ok()) << ToString(config.status());
  EXPECT_EQ(config->region, "eu-west-3");
  EXPECT_EQ(config->endpoint, "https://s3.example");
  EXPECT_EQ(config->ca_bundle, "/ca.pem");
  EXPECT_TRUE(config->virtual_host);
  EXPECT_EQ(ReadAwsCredentials()->secret, "se=cret");
  setenv("AWS_REGION", "us-west-1", 1);
  EXPECT_EQ(ReadAwsConfig()->region, "us-west-1");
  setenv("AWS_S3_ADDRESSING_STYLE", "host", 1);
  EXPECT_TRUE(absl::IsInvalidArgument(ReadAwsConfig().status()));
}

}  // namespace
}  // namespace quadraft::cli
