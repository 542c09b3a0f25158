using System.Text;
using System.Xml.Linq;

namespace Orleans.Doozer;

/// <summary>Encrypts a new key file if a grain storage of the silo encrypts, or if the ring has an encrypted file.</summary>
/// <remarks>The second condition keeps an instance without grain storages, such as a web front end, from adding a plaintext key.
/// The whole file is encrypted, so that <c>doozer encrypt</c> can rewrite it in a rotation.</remarks>
internal sealed class KeyEncryption(IEnumerable<StorageEncryption> storages)
{
    // Data Protection marks each secret with this attribute, and an XML encryptor replaces the marked elements.
    private static readonly XName SecretMark = XName.Get("requiresEncryption", "http://schemas.asp.net/2015/03/dataProtection");

    private readonly ValueCodec _process = ValueCodec.Create();
    private volatile ValueCodec? _ring;

    /// <summary>Returns the stored form of a key or a revocation.</summary>
    public ReadOnlyMemory<byte> Encode(string path, XElement element)
    {
        var plain = Encoding.UTF8.GetBytes(element.ToString(SaveOptions.DisableFormatting));
        var codec = storages.Where(storage => storage.IsOn == true).Select(CodecOf).FirstOrDefault() ?? _ring;
        if (codec is null || !element.Descendants().Attributes(SecretMark).Any())
        {
            return plain;
        }

        return codec.Encode(path, plain, compress: false, encrypt: true);
    }

    /// <summary>Decodes all files of the key ring.</summary>
    /// <exception cref="ValueCodecException">A file is damaged, or its encryption key is missing.</exception>
    public List<(string Path, ReadOnlyMemory<byte> Xml)> Decode(IEnumerable<DoozerEntry> files)
    {
        ValueCodec? ring = null;
        List<(string, ReadOnlyMemory<byte>)> decoded = [];
        foreach (var file in files)
        {
            var codec = _process;
            if (ValueCodec.FindKeyId(file.Path, file.Value.Span) is { } id)
            {
                codec = storages.Select(CodecOf).FirstOrDefault(each => each.HasKey(id)) ?? _process;
                ring = codec;
            }

            decoded.Add((file.Path, codec.Decode(file.Path, file.Value)));
        }

        _ring = ring;
        return decoded;
    }

    private ValueCodec CodecOf(StorageEncryption storage) => storage.Keys is { } own ? ValueCodec.Create(own) : _process;
}
