using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// A file of old values in the data directory. It is never synced, because the journal has the same values, and it has no name,
/// so the operating system frees it when the process exits.
/// </summary>
/// <remarks>
/// Each record is encrypted with a key that never leaves the process. A purged value therefore has no readable copy here, and
/// the authentication tag detects damage. Blocks of several records would slow down a watch of files that are rewritten at random.
/// </remarks>
internal sealed class ScratchFile : IValueFile
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    private readonly Lock _cipherLock = new();
    private readonly AesGcm _cipher;
    private readonly FileStream _file;
    private readonly SafeFileHandle _handle;
    private readonly Action<Exception> _onReadFailed;
    private volatile bool _isClosed;

    /// <summary>Creates an empty file. <paramref name="onReadFailed"/> receives the cause of each failed read.</summary>
    /// <exception cref="IOException">The file cannot be created.</exception>
    public ScratchFile(string directory, Action<Exception> onReadFailed)
    {
        _onReadFailed = onReadFailed;
        _cipher = new(RandomNumberGenerator.GetBytes(KeyBytes), TagBytes);
        _file = CreateWithoutName(directory);

        // The stream's property makes a system call each time.
        _handle = _file.SafeFileHandle;
    }

    public long Length { get; private set; }

    public int[] Append(IReadOnlyList<byte[]> records)
    {
        var positions = new int[records.Count];
        var size = records.Sum(static record => record.Length + TagBytes);
        var start = checked((int)Length);

        // A position is also a nonce, so it is used up even if the write fails.
        Length += size;
        using var rented = MemoryPool<byte>.Shared.Rent(size);
        var buffer = rented.Memory.Span[..size];
        var offset = 0;
        for (var i = 0; i < records.Count; i++)
        {
            positions[i] = start + offset;
            Encrypt(records[i], positions[i], buffer[offset..]);
            offset += records[i].Length + TagBytes;
        }

        RandomAccess.Write(_handle, buffer, start);
        return positions;
    }

    public byte[]? TryRead(int position, int length)
    {
        var record = GC.AllocateUninitializedArray<byte>(length);
        var tag = new byte[TagBytes];
        try
        {
            // After a short read, the tag does not match.
            _ = RandomAccess.Read(_handle, [record, tag], position);
            Decrypt(record, tag, position);
            return record;
        }
        catch (Exception exception)
            when (exception is IOException or UnauthorizedAccessException or CryptographicException or ObjectDisposedException)
        {
            if (!_isClosed)
            {
                _onReadFailed(exception);
            }

            return null;
        }
    }

    public void Dispose()
    {
        _isClosed = true;
        _file.Dispose();
        lock (_cipherLock)
        {
            _cipher.Dispose();
        }
    }

    private static FileStream CreateWithoutName(string directory)
    {
        var path = Path.Combine(directory, $"old-values-{Guid.NewGuid():N}");
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.ReadWrite,
            BufferSize = 0,
        };
        if (OperatingSystem.IsWindows())
        {
            options.Options = FileOptions.DeleteOnClose;
            return new(path, options);
        }

        options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var file = new FileStream(path, options);
        File.Delete(path);
        return file;
    }

    private void Encrypt(byte[] record, int position, Span<byte> output)
    {
        Span<byte> nonce = stackalloc byte[NonceBytes];
        BinaryPrimitives.WriteInt32LittleEndian(nonce, position);
        lock (_cipherLock)
        {
            _cipher.Encrypt(nonce, record, output[..record.Length], output.Slice(record.Length, TagBytes));
        }
    }

    private void Decrypt(byte[] record, byte[] tag, int position)
    {
        Span<byte> nonce = stackalloc byte[NonceBytes];
        BinaryPrimitives.WriteInt32LittleEndian(nonce, position);
        lock (_cipherLock)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            _cipher.Decrypt(nonce, record, tag, record);
        }
    }
}
