#include "tools/cli/backup/aws_config.h"

#include <cstdlib>
#include <fstream>
#include <initializer_list>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/strings.h"

namespace quadraft::cli {
namespace {

// The settings of one section. An indented setting below "s3 =" has the key "s3.NAME".
using AwsSection = std::map<std::string, std::string>;

std::string AwsVariable(const char* name) {
  const char* const value = getenv(name);
  return value == nullptr ? std::string() : value;
}

std::string FirstNonEmpty(std::initializer_list<std::string> values) {
  for (const std::string& value : values) {
    if (!value.empty()) return value;
  }
  return {};
}

std::string WithoutBlanks(std::string text) {
  text.erase(0, text.find_first_not_of(" \t\r"));
  text.erase(text.find_last_not_of(" \t\r") + 1);
  return text;
}

// A missing file has no sections.
AwsSection ReadAwsSection(const std::string& path, const std::string& name) {
  AwsSection section;
  std::ifstream file(path);
  bool wanted = false;
  std::string parent;  // The last key without a value, which indented lines belong to.
  for (std::string raw; std::getline(file, raw);) {
    const std::string line = WithoutBlanks(raw);
    if (line.empty() || line.front() == '#' || line.front() == ';') continue;
    if (line.front() == '[') {
      wanted = WithoutBlanks(line.substr(1, line.find(']') - 1)) == name;
      parent.clear();
      continue;
    }
    const size_t equals = line.find('=');
    if (!wanted || equals == std::string::npos) continue;
    const std::string key = WithoutBlanks(line.substr(0, equals));
    const std::string value = WithoutBlanks(line.substr(equals + 1));
    if (!parent.empty() && (raw.front() == ' ' || raw.front() == '\t')) {
      section[StrCat(parent, ".", key)] = value;
    } else {
      section[key] = value;
      parent = value.empty() ? key : "";
    }
  }
  return section;
}

std::string AwsProfileName() { return FirstNonEmpty({AwsVariable("AWS_PROFILE"), "default"}); }

std::string AwsConfigPath() {
  return FirstNonEmpty({AwsVariable("AWS_CONFIG_FILE"), AwsVariable("HOME") + "/.aws/config"});
}

AwsSection ReadAwsProfile() {
  const std::string name = AwsProfileName();
  AwsSection profile = ReadAwsSection(AwsConfigPath(), "profile " + name);
  if (name == "default") profile.merge(ReadAwsSection(AwsConfigPath(), name));
  return profile;
}

S3Credentials CredentialsIn(AwsSection section) {
  return {section["aws_access_key_id"], section["aws_secret_access_key"],
          section["aws_session_token"]};
}

}  // namespace

StatusOr<AwsConfig> ReadAwsConfig(std::string_view service) {
  AwsSection profile = ReadAwsProfile();
  AwsSection services = ReadAwsSection(AwsConfigPath(), "services " + profile["services"]);
  AwsConfig config;
  config.region = FirstNonEmpty(
      {AwsVariable("AWS_REGION"), AwsVariable("AWS_DEFAULT_REGION"), profile["region"]});
  config.region_is_default = config.region.empty();
  if (config.region_is_default) config.region = "us-east-1";
  const std::string variable = "AWS_ENDPOINT_URL_" + absl::AsciiStrToUpper(Absl(service));
  config.endpoint =
      FirstNonEmpty({AwsVariable(variable.c_str()), AwsVariable("AWS_ENDPOINT_URL"),
                     services[StrCat(service, ".endpoint_url")], profile["endpoint_url"],
                     StrCat("https://", service, ".", config.region, ".amazonaws.com")});
  config.ca_bundle = FirstNonEmpty({AwsVariable("AWS_CA_BUNDLE"), profile["ca_bundle"]});
  const std::string style = FirstNonEmpty(
      {AwsVariable("AWS_S3_ADDRESSING_STYLE"), profile["s3.addressing_style"], "path"});
  if (style != "path" && style != "virtual" && style != "auto") {
    return InvalidArgument("s3: the addressing style \"", style,
                           "\" is not known: expected path, virtual or auto");
  }
  config.virtual_host = style == "virtual";
  return config;
}

StatusOr<S3Credentials> ReadAwsCredentials(std::string_view service) {
  const std::string path = FirstNonEmpty(
      {AwsVariable("AWS_SHARED_CREDENTIALS_FILE"), AwsVariable("HOME") + "/.aws/credentials"});
  const S3Credentials sources[] = {
      {AwsVariable("AWS_ACCESS_KEY_ID"), AwsVariable("AWS_SECRET_ACCESS_KEY"),
       AwsVariable("AWS_SESSION_TOKEN")},
      CredentialsIn(ReadAwsSection(path, AwsProfileName())),
      CredentialsIn(ReadAwsProfile())};
  for (const S3Credentials& found : sources) {
    if (!found.key_id.empty() && !found.secret.empty()) return found;
  }
  return InvalidArgument(
      service,
      ": there are no credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or write "
      "them to ",
      path, " under [", AwsProfileName(),
      "]. Roles of instances and pods, role_arn, SSO and credential_process are not used");
}

}  // namespace quadraft::cli
