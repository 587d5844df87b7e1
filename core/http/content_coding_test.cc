#include "core/http/content_coding.h"

#include <bzlib.h>
#include <lzma.h>
#include <zstd.h>

#include "core/http/testing.h"
#include "gtest/gtest.h"

namespace quadraft::http {
namespace {

std::string Zstd(const std::string& text) {
  std::string out(ZSTD_compressBound(text.size()), '\0');
  out.resize(ZSTD_compress(out.data(), out.size(), text.data(), text.size(), 3));
  return out;
}

std::string Bzip2(const std::string& text) {
  std::string out(text.size() + text.size() / 100 + 600, '\0');
  auto size = static_cast<unsigned>(out.size());
  QR_CHECK(BZ2_bzBuffToBuffCompress(out.data(), &size, const_cast<char*>(text.data()), static_cast<unsigned>(text.size()), 1, 0, 0) == BZ_OK);
  return out.substr(0, size);
}

std::string Xz(const std::string& text) {
  std::string out(lzma_stream_buffer_bound(text.size()), '\0');
  size_t size = 0;
  QR_CHECK(lzma_easy_buffer_encode(0, LZMA_CHECK_CRC64, nullptr, reinterpret_cast<const uint8_t*>(text.data()), text.size(),
                                   reinterpret_cast<uint8_t*>(out.data()), &size, out.size()) == LZMA_OK);
  return out.substr(0, size);
}

struct Coded {
  ContentCoding coding;
  std::string (*encode)(const std::string&);
};
constexpr Coded kAll[] = {{ContentCoding::kGzip, Gzip}, {ContentCoding::kZstd, Zstd}, {ContentCoding::kBzip2, Bzip2}, {ContentCoding::kXz, Xz}};

TEST(ContentCodingTest, Names) {
  EXPECT_EQ(ContentCodingByName(" GZip "), ContentCoding::kGzip);
  EXPECT_EQ(ContentCodingByName("x-gzip"), ContentCoding::kGzip);
  EXPECT_EQ(ContentCodingByName("zstd"), ContentCoding::kZstd);
  EXPECT_EQ(ContentCodingByName(""), ContentCoding::kIdentity);
  EXPECT_EQ(ContentCodingByName("br"), std::nullopt);
  EXPECT_EQ(ContentCodingByName("gzip, zstd"), std::nullopt);
  for (const auto& [name, stem, coding] :
       std::initializer_list<std::tuple<std::string_view, std::string_view, ContentCoding>>{
           {"a/x.nt.gz", "a/x.nt", ContentCoding::kGzip},
           {"x.TTL.ZST", "x.TTL", ContentCoding::kZstd},
           {"x.nt", "x.nt", ContentCoding::kIdentity},
           {"gz", "gz", ContentCoding::kIdentity}}) {
    std::string_view rest = name;
    EXPECT_EQ(ContentCodingOfFile(&rest), coding);
    EXPECT_EQ(rest, stem);
  }
}

TEST(ContentCodingTest, ComesBackInAnyCut) {
  std::string text;
  for (int i = 0; i < 100'000; ++i) StrAppend(&text, i * 7919 % 10'007, "\n");
  for (const auto& [coding, encode] : kAll) {
    // Two parts, one behind the other, are one content.
    const std::string bytes = encode(text) + encode("end");
    EXPECT_EQ(*DecodeContent(bytes, coding, {}), text + "end");
    for (const size_t piece : {1, 1000}) {
      ContentDecoder decoder(coding, {});
      std::string out;
      for (size_t at = 0; at < bytes.size(); at += piece) {
        std::string_view rest = std::string_view(bytes).substr(at, piece);
        for (std::string_view plain = *decoder.Next(&rest); !plain.empty();
             plain = *decoder.Next(&rest))
          out.append(plain);
        EXPECT_TRUE(rest.empty());
      }
      EXPECT_TRUE(decoder.Finish().ok());
      EXPECT_EQ(out, text + "end");
    }
    EXPECT_EQ(*DecodeContent(encode(""), coding, {}), "");
  }
}

TEST(ContentCodingTest, ZerosBehindGzipArePadding) {
  const std::string zeros(512, '\0');
  EXPECT_EQ(*DecodeContent(Gzip("a") + zeros, ContentCoding::kGzip, {}), "a");
  EXPECT_EQ(*DecodeContent(Gzip("a") + zeros + Gzip("b"), ContentCoding::kGzip, {}), "ab");
}

TEST(ContentCodingTest, BombsEndAtTheLimit) {
  const std::string bomb(50u << 20, '\0');
  for (const auto& [coding, encode] : kAll) {
    const std::string bytes = encode(bomb);
    EXPECT_LT(bytes.size(), bomb.size() / 500);
    const auto refused = DecodeContent(bytes, coding, {.bytes_max = 1u << 20});
    EXPECT_EQ(refused.status().code(), absl::StatusCode::kResourceExhausted);
    EXPECT_NE(Message(refused.status()).find("more than 1048576 bytes"), std::string::npos);
    EXPECT_EQ(
        DecodeContent(encode(std::string(1u << 20, 'x')), coding, {.bytes_max = 1u << 20})->size(),
        1u << 20);
  }
}

TEST(ContentCodingTest, BrokenContent) {
  for (const auto& [coding, encode] : kAll) {
    const std::string bytes = encode("some text that is long enough to be cut in the middle");
    EXPECT_EQ(DecodeContent(bytes.substr(0, bytes.size() - 3), coding, {}).status(),
              InvalidArgument("the compressed content is cut off"));
    EXPECT_EQ(DecodeContent("", coding, {}).status(),
              InvalidArgument("the compressed content is cut off"));
    EXPECT_EQ(DecodeContent("plain text", coding, {}).status().code(),
              absl::StatusCode::kInvalidArgument);
    EXPECT_EQ(DecodeContent(bytes + "more", coding, {}).status().code(),
              absl::StatusCode::kInvalidArgument);
  }
}

TEST(ContentCodingTest, AcceptEncodingNamesACodingWithAQualityAboveZero) {
  for (const char* header : {"gzip", "br, GZIP", "zstd;q=0, x-gzip ;q=0.5", ",gzip;q=1"})
    EXPECT_TRUE(AcceptsCoding(header, ContentCoding::kGzip)) << header;
  for (const char* header : {"", "zstd", "gzip;q=0", "gzip;q=0.000, br;q=1", "notgzip"})
    EXPECT_FALSE(AcceptsCoding(header, ContentCoding::kGzip)) << header;
}

// A frame may ask for a window of gigabytes.
TEST(ContentCodingTest, WindowsAreBounded) {
  ZSTD_CCtx* const context = ZSTD_createCCtx();
  ZSTD_CCtx_setParameter(context, ZSTD_c_windowLog, 24);
  ZSTD_CCtx_setParameter(context, ZSTD_c_contentSizeFlag, 0);
  const std::string text(1000, 'x');
  std::string out(ZSTD_compressBound(text.size()), '\0');
  ZSTD_inBuffer in = {text.data(), text.size(), 0};
  ZSTD_outBuffer filled = {out.data(), out.size(), 0};
  ZSTD_compressStream2(context, &filled, &in,
                       ZSTD_e_continue);  // How much will come is not known yet.
  EXPECT_EQ(ZSTD_compressStream2(context, &filled, &in, ZSTD_e_end), 0u);
  ZSTD_freeCCtx(context);
  out.resize(filled.pos);
  EXPECT_TRUE(DecodeContent(out, ContentCoding::kZstd, {}).ok());
  EXPECT_EQ(DecodeContent(out, ContentCoding::kZstd, {.zstd_window_log_max = 23}).status().code(),
            absl::StatusCode::kInvalidArgument);
  // The message names the window even if the frame's header comes byte by byte.
  ContentDecoder decoder(ContentCoding::kZstd, {.zstd_window_log_max = 23});
  for (const char& byte : Zstd("first frame") + out) {
    std::string_view bytes(&byte, 1);
    decoder.Next(&bytes).IgnoreError();
  }
  const std::string message = Message(decoder.Finish());
  EXPECT_NE(message.find("a window of 16 MiB, and the limit is 8 MiB; unpack it with `zstd -d --long=31`"), std::string::npos) << message;
}

TEST(ContentCodingTest, Bzip2AndXzAreOnlyForLocalFiles) {
  for (const auto& [ending, coding] : {std::pair("bz2", ContentCoding::kBzip2), std::pair("XZ", ContentCoding::kXz)}) {
    const std::string file = StrCat("x.nt.", ending);
    std::string_view name = file;
    EXPECT_EQ(ContentCodingOfFile(&name), ContentCoding::kIdentity);
    EXPECT_EQ(ContentCodingOfLocalFile(&name), coding);
    EXPECT_EQ(name, "x.nt");
  }
  for (const char* name : {"bzip2", "xz"}) EXPECT_EQ(ContentCodingByName(name), std::nullopt);
}

TEST(ContentCodingTest, SignaturesNameTheCoding) {
  for (const auto& [coding, encode] : kAll) {
    EXPECT_EQ(ContentCodingBySignature(encode("text")), coding);
    EXPECT_EQ(ContentCodingBySignature(encode("")), coding);
  }
  EXPECT_EQ(ContentCodingBySignature("P*M\x18"), ContentCoding::kZstd);
  for (const char* text : {"", "P", "BZh9", "BZh9:a BZh9:b BZh9:c .", "PREFIX : <a:>"})
    EXPECT_EQ(ContentCodingBySignature(text), ContentCoding::kIdentity) << text;
}

TEST(ContentCodingTest, Bzip2AndXzReadEveryStreamAndNoticeEveryDamage) {
  const std::string piece(kDecodedPieceBytes, 'x');
  for (const auto& [coding, encode] : {kAll[2], kAll[3]}) {
    const std::string streams = encode(piece) + encode("") + std::string(8, '\0') + encode("end");
    EXPECT_TRUE(DecodeContent(streams, coding, {}).value_or("") == piece + "end");
    const std::string packed = encode("some text");
    EXPECT_FALSE(DecodeContent(packed + "trailing text", coding, {}).ok());
    for (size_t at = 0; at < packed.size(); ++at) {
      EXPECT_FALSE(DecodeContent(packed.substr(0, at), coding, {}).ok()) << at;
      std::string damaged = packed;
      damaged[at] ^= 0x40;
      EXPECT_EQ(DecodeContent(damaged, coding, {}).value_or("some text"), "some text") << at;
    }
  }
}

}  // namespace
}  // namespace quadraft::http
