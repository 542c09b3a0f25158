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
/// The file is encrypted with a key that never leaves the process. A purged value therefore has no readable copy here, and the
/// authentication tags detect damage. Adjacent records share a block, because a call of the cipher or the kernel costs as much
/// as several kilobytes. A watch reads the previous values of its changes in this order, and often their new values too.
/// </remarks>
internal sealed class ScratchFile : IValueFile
{
    private const int KeyBytes = 32;
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    // A larger record has a block of its own.
    private const int MaxBlockBytes = 8 << 10;

    // A watch alternates between the values of its changes and the previous ones.
    private const int CachedBlocks = 4;

    // The lock protects the cipher, the index and the cache. It is never held while the disk is used.
    private readonly Lock _lock = new();
    private readonly AesGcm _cipher;
    private readonly List<int> _blockStarts = [];
    private readonly List<CachedBlock> _cache = [];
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
        var start = checked((int)Length);
        using var rented = MemoryPool<byte>.Shared.Rent(records.Sum(static record => record.Length + TagBytes));
        var buffer = rented.Memory.Span;
        var blockStart = 0;
        var used = 0;
        for (var i = 0; i < records.Count; i++)
        {
            positions[i] = start + used;
            records[i].CopyTo(buffer[used..]);
            used += records[i].Length;
            if (i == records.Count - 1 || used - blockStart + records[i + 1].Length > MaxBlockBytes)
            {
                used += TagBytes;
                Seal(buffer[blockStart..used]);
                blockStart = used;
            }
        }

        RandomAccess.Write(_handle, buffer[..used], start);
        return positions;
    }

    public byte[]? TryRead(int position, int length)
    {
        var record = GC.AllocateUninitializedArray<byte>(length);
        try
        {
            if (!TryCopyFromCache(position, record))
            {
                ReadFromDisk(position, record);
            }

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
        lock (_lock)
        {
            _cipher.Dispose();
            _cache.Clear();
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

    /// <summary>Encrypts the next block in place. Its position is its nonce, and is used up even if the write fails.</summary>
    private void Seal(Span<byte> block)
    {
        Span<byte> nonce = stackalloc byte[NonceBytes];
        lock (_lock)
        {
            var start = (int)Length;
            _blockStarts.Add(start);
            Length += block.Length;
            BinaryPrimitives.WriteInt32LittleEndian(nonce, start);
            _cipher.Encrypt(nonce, block[..^TagBytes], block[..^TagBytes], block[^TagBytes..]);
        }
    }

    private bool TryCopyFromCache(int position, Span<byte> record)
    {
        lock (_lock)
        {
            for (var i = _cache.Count - 1; i >= 0; i--)
            {
                var block = _cache[i];
                if (position >= block.Start && position < block.End)
                {
                    // Scattered reads must not evict the block of the sequential ones.
                    _cache.RemoveAt(i);
                    _cache.Add(block);
                    block.Content.AsSpan(position - block.Start, record.Length).CopyTo(record);
                    return true;
                }
            }

            return false;
        }
    }

    private void ReadFromDisk(int position, Span<byte> record)
    {
        var (start, end) = FindBlock(position);
        using var rented = MemoryPool<byte>.Shared.Rent(end - start);
        var block = rented.Memory.Span[..(end - start)];
        if (RandomAccess.Read(_handle, block, start) < block.Length)
        {
            throw new EndOfStreamException("the file is shorter than what was written to it");
        }

        var content = block[..^TagBytes];
        Span<byte> nonce = stackalloc byte[NonceBytes];
        BinaryPrimitives.WriteInt32LittleEndian(nonce, start);
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            _cipher.Decrypt(nonce, content, block[^TagBytes..], content);
            if (content.Length > record.Length)
            {
                Cache(start, content);
            }
        }

        content.Slice(position - start, record.Length).CopyTo(record);
    }

    private (int Start, int End) FindBlock(int position)
    {
        lock (_lock)
        {
            var found = _blockStarts.BinarySearch(position);
            var next = found >= 0 ? found + 1 : ~found;
            return (_blockStarts[next - 1], next < _blockStarts.Count ? _blockStarts[next] : (int)Length);
        }
    }

    private void Cache(int start, ReadOnlySpan<byte> content)
    {
        byte[] copy;
        if (_cache.Count < CachedBlocks)
        {
            copy = new byte[MaxBlockBytes];
        }
        else
        {
            copy = _cache[0].Content;
            _cache.RemoveAt(0);
        }

        content.CopyTo(copy);
        _cache.Add(new(start, start + content.Length, copy));
    }

    private readonly record struct CachedBlock(int Start, int End, byte[] Content);
}
